import type { PlannedStake, StakeToShare } from "$api";

import { t } from "../../lib/messages";
import { gweiIn } from "../../model/currency";
import { addressIn } from "../forming/plan";
import { partOf } from "./words";

/** Typed wallets and parts, one in each line. The organizer is first. */
export type MembersDraft = { wallets: string; parts: string };
export type MemberRow = { wallet: string; part: string };

const STAKE_MILLIETHER = 32_000;

/** Rows of the form. The parts begin equal, and the organizer has the remainder. */
export function rowsIn({ wallets, parts }: MembersDraft, members: number): MemberRow[] {
  const each = Math.floor(STAKE_MILLIETHER / members);
  const first = STAKE_MILLIETHER - each * (members - 1);
  const typed = parts.split("\n");
  return Array.from({ length: members }, (_, index) => ({
    wallet: wallets.split("\n")[index] ?? "",
    part: typed.length === members ? (typed[index] ?? "") : String((index === 0 ? first : each) / 1_000),
  }));
}

/** Request for the node, which judges wallets and parts, or else the missing input. */
export function stakeIn(rows: readonly MemberRow[], network: string): StakeToShare | string {
  const members = [];
  for (const row of rows) {
    const wallet = addressIn(row.wallet);
    const part = gweiIn(network, row.part);
    if (wallet === null) return t("shared.planning.needsWallets");
    if (part === null) return t("shared.planning.needsParts");
    members.push({ wallet, part });
  }
  return { members, own_wallet: members[0]?.wallet ?? "" };
}

export function rowsOf({ members }: PlannedStake): MemberRow[] {
  return members.map((one) => ({ wallet: one.wallet, part: partOf(one) }));
}
