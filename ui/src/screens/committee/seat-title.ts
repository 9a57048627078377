import type { CommitteeSeat } from "$api";

import { t } from "../../lib/messages";
import { numberedName } from "../../model/ssv-directory.svelte";

/** Kind of a seat with its operator. The kind comes first, because a name can claim anything. */
export function seatTitle({ kind, name, operator }: CommitteeSeat): string {
  const role = t(`seatPlan.kind.${kind}`);
  const called = operator === null ? name : t("committee.operator", { operator: numberedName(operator.number, name) });
  return called === "" ? role : t("committee.seat", { role, called });
}
