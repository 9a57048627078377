import { LIDO, type AddressShare, type ClusterPlan, type InviteReply, type SeatKind, type StakeToShare } from "$api";

import { INVITATION } from "../../lib/router";
import type { PlannedSeat } from "../../model/frame.svelte";

/** Operators needed in a cluster of this size: two thirds, rounded up. */
export function needed(operators: number): number {
  return Math.ceil((operators * 2) / 3);
}

/** Withdrawal addresses of a plan, if there are several. Nodes of earlier versions do not report them. */
export function severalAddresses({
  withdrawals = [],
}: Partial<Pick<ClusterPlan, "withdrawals">>): readonly AddressShare[] {
  return withdrawals.length > 1 ? withdrawals : [];
}

/** Existing validators whose keys a plan splits. Nodes of earlier versions do not report them. */
export function splitOf({ split = [] }: Partial<Pick<ClusterPlan, "split">>): readonly string[] {
  return split;
}

/** Lido on the network on which this address is its vault. */
export function lidoOf(address: string | null): (typeof LIDO)[number] | undefined {
  return LIDO.find(({ vault }) => vault.toLowerCase() === address?.toLowerCase());
}

/** Terms of a plan that differ between new, split and consolidated validators. */
export type PlanTerms = {
  network: string;
  validators: number;
  /** Withdrawal address; `null` until the input has one. */
  address: string | null;
  compounding: boolean;
  /** Lido, if it owns the stake. */
  lido?: (typeof LIDO)[number] | undefined;
  /** Seats of a plan with professionals of SSV Network. */
  seats?: readonly SeatKind[];
  /** Members of a shared stake, or the reason why the plan cannot be sent. */
  shared?: StakeToShare | string | undefined;
  /** Public keys to split. */
  split?: string[];
  /** Numbers of the seats for operators who run Charon. */
  charon?: string;
};

/** Whether a pasted address is the same as a known one. The node checks the prefix of its chain. */
export function isSameAddress(pasted: string, known: string): boolean {
  return pasted.toLowerCase().endsWith(known.toLowerCase());
}

/** Whether a text may contain an invitation, as a link or as the address of a page with one. */
export function mayInvite(text: string): boolean {
  // Mail programs break long links, and phones start them with a capital letter. The node parses the rest.
  const whole = text.replace(/[\s>|]/g, "").toLowerCase();
  return whole.includes(INVITATION) || /https:\/\/.*#\d+\./.test(whole);
}

/** Seats as the invited person knows them: that of the organizer, and their own. */
export function invitedSeats(
  { plan, committee, organiser: organizer, seat }: InviteReply,
  name: string,
): PlannedSeat[] {
  return Array.from({ length: plan.operators }, (_, index): PlannedSeat => {
    if (index + 1 === seat) return { kind: "me", name };
    if (committee?.seats[index] === "professional") return { kind: "professional" };
    return { kind: "friend", name: index === 0 ? organizer : "" };
  });
}

/** Labels that people write before an address. Any other word there may name a chain. */
const LABEL = /^(?:[a-z-]*address|account|owner|wallet|withdrawal):/i;

/** Address in a pasted text, with the prefix of its chain; `null` for none or several. The node validates both. */
export function addressIn(text: string): string | null {
  const found = text.match(/(?<![0-9a-z])(?:[0-9a-z-]{1,32}:)?0x[0-9a-f]{40}(?![0-9a-z])/gi) ?? [];
  return found.length === 1 ? (found[0]?.replace(LABEL, "") ?? null) : null;
}
