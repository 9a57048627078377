import type { LogExplanation, LogLine } from "$api";

import { t } from "../lib/messages";

/** Lines as text, with the time in every time zone. */
export function logText(lines: readonly LogLine[]): string {
  const text = ({ at_ms, level, component, message, fields }: LogLine): string =>
    [new Date(at_ms).toISOString(), level.toUpperCase(), component, message, fields]
      .filter((part) => part !== "")
      .join(" ");
  return lines.map(text).join("\n");
}

/** Meaning of a line, and what to do. Lines from a log file have their data after the event. */
export function explanation(
  { level, message }: Pick<LogLine, "level" | "message">,
  explanations: readonly LogExplanation[],
): string {
  const fitting = explanations.filter(({ event }) => message === event || message.startsWith(`${event} `));
  const known = fitting.sort((one, other) => other.event.length - one.event.length)[0];
  return known?.text ?? (level === "debug" || level === "trace" ? t("logs.detail") : t("logs.unexplained"));
}
