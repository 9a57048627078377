import type { AbsencesView, ClusterView, OperatorAbsence } from "$api";

import { when } from "../lib/format";
import { t } from "../lib/messages";

export const NO_ABSENCES: AbsencesView = {
  current: [],
  request: null,
  drills: [],
  contacts: [],
  informed: [],
  signed: null,
};

/** Absences in a cluster. Nodes of earlier versions do not report them. */
export function absencesOf({ absences = NO_ABSENCES }: Partial<Pick<ClusterView, "absences">>): AbsencesView {
  return absences;
}

/** An absence as a sentence. */
export function absenceSentence({ agreed, reason, until_ms: untilMs }: OperatorAbsence, nowMs: number): string {
  const words = { at: when(untilMs, nowMs), reason: t(`absence.${reason}`) };
  return agreed ? t("absence.until", words) : t("absence.asked", words);
}
