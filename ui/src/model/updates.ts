import type { Fit, UpdateState } from "$api";

import { capitalized, when } from "../lib/format";
import { t } from "../lib/messages";
import { unreachable } from "../lib/unreachable";

/** State of an update as a sentence. `version`: version of the newest release. */
export function updateSentence(state: UpdateState, version: string, nowMs: number): string {
  switch (state.kind) {
    case "unavailable":
      return t("common.update.unavailable");
    case "current":
      return t("common.update.current");
    case "available":
      return t("updates.available", { version });
    case "skipped":
      return t("updates.skipped", { version });
    case "fetching":
      return t("updates.fetching", { version, percent: state.percent });
    case "waiting":
      return state.until_ms === null
        ? t("common.update.waiting")
        : t("common.update.waitingUntil", { at: when(state.until_ms, nowMs) });
    case "restarting":
      return t("common.update.restarting");
    case "trial":
      return t("common.update.trial", { from: state.from });
    case "installed":
      return t("common.update.installed", { version: state.version });
    default:
      return unreachable(state);
  }
}

/** Whether this release's binaries are already installed, so that at most a restart is left. */
export function isInstalled(state: UpdateState, release: string): boolean {
  return (
    state.kind === "waiting" || state.kind === "restarting" || (state.kind === "installed" && state.version === release)
  );
}

export function fitWord(fit: Fit): string {
  return fit === "unknown" ? t("fit.unknown") : capitalized(t(`common.fit.${fit}`));
}
