// An absence is planned downtime: a period offline that an operator has asked the others to agree to.

import type { OperatorAbsence } from "$api";

import { when } from "../lib/format";
import { t } from "../lib/messages";

/** Describes an absence in a sentence, which depends on whether the other operators have agreed to it yet. */
export function absenceSentence({ agreed, reason, until_ms: untilMs }: OperatorAbsence, nowMs: number): string {
  const words = { at: when(untilMs, nowMs), reason: t(`absence.${reason}`) };
  return agreed ? t("absence.until", words) : t("absence.asked", words);
}
