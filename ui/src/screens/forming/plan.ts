// Helpers for a cluster's plan (its seats, network, validators and addresses), and for parsing what users paste into
// it.

import {
  LIDO,
  type AddressShare,
  type ClusterPlan,
  type InviteReply,
  type SeatKind,
  type StakeToShare,
  type OldClientView,
} from "$api";

import { INVITATION } from "../../lib/router";
import type { PlannedSeat } from "../../model/frame.svelte";

/** How many operators a cluster of this size needs to be online: two thirds, rounded up. */
export function needed(operators: number): number {
  return Math.ceil((operators * 2) / 3);
}

/** Returns a plan's withdrawal addresses if it has more than one, or else an empty list. */
export function severalAddresses({ withdrawals }: Pick<ClusterPlan, "withdrawals">): readonly AddressShare[] {
  return withdrawals.length > 1 ? withdrawals : [];
}

/** If `address` is Lido's withdrawal vault on some network, returns Lido's details for that network. */
export function lidoOf(address: string | null): (typeof LIDO)[number] | undefined {
  return LIDO.find(({ vault }) => vault.toLowerCase() === address?.toLowerCase());
}

/** The parts of a plan that depend on whether its validators are new, split from existing keys, or consolidated. */
export type PlanTerms = {
  network: string;
  validators: number;
  /** The withdrawal address, or `null` until a valid one has been entered. */
  address: string | null;
  compounding: boolean;
  /** Lido's details, if Lido provides the stake. */
  lido?: (typeof LIDO)[number] | undefined;
  /** The kind of each seat, if the plan includes professional SSV operators. */
  seats?: readonly SeatKind[];
  /** The members of a shared stake, or a message that says why the plan can't be submitted. */
  shared?: StakeToShare | string | undefined;
  /** The public keys of the existing validators whose keys are split. */
  split?: string[];
  /** What the node has read from the validator client that runs them now. */
  oldClient?: OldClientView | null;
  /** The numbers of the seats for operators who run Charon. */
  charonSeats?: readonly number[];
};

/**
 * Whether a pasted address equals a known one, ignoring case and any chain prefix such as "eth:". The node checks the
 * prefix.
 */
export function isSameAddress(pasted: string, known: string): boolean {
  return pasted.toLowerCase().endsWith(known.toLowerCase());
}

/** Whether a text may contain an invitation, either as a link or as the URL of a web page that holds one. */
export function mayInvite(text: string): boolean {
  // Email clients wrap and quote long links, and phones capitalize them. The node does the actual parsing.
  const normalized = text.replace(/[\s>|]/g, "").toLowerCase();
  return normalized.includes(INVITATION) || /https:\/\/.*#\d+\./.test(normalized);
}

/**
 * Lists the seats as an invited user sees them. The only known names are the organizer's (seat 1) and their own. `own`
 * lists the seats of the user's computers.
 */
export function invitedSeats(
  { plan, committee, organiser: organizer, seat }: InviteReply,
  name: string,
  own: readonly number[] = [],
): PlannedSeat[] {
  return Array.from({ length: plan.operators }, (_, index): PlannedSeat => {
    if (index + 1 === seat) return { kind: "me", name };
    if (committee?.seats[index] === "professional") return { kind: "professional" };
    return { kind: own.includes(index + 1) ? "own" : "friend", name: index === 0 ? organizer : "" };
  });
}

/** Labels that people write in front of an address. Any other prefix is kept, because it may name a chain. */
const ADDRESS_LABEL = /^(?:[a-z-]*address|account|owner|wallet|withdrawal):/i;

/**
 * Extracts the address from pasted text, including any chain prefix such as "eth:". Returns `null` unless there's
 * exactly one address. The node validates both the address and the prefix.
 */
export function addressIn(text: string): string | null {
  const found = text.match(/(?<![0-9a-z])(?:[0-9a-z-]{1,32}:)?0x[0-9a-f]{40}(?![0-9a-z])/gi) ?? [];
  return found.length === 1 ? (found[0]?.replace(ADDRESS_LABEL, "") ?? null) : null;
}
