// Helpers for the Deposit page. The stake is usually paid in two steps: a small "first" deposit that sets the
// withdrawal address, and then the "rest". Amounts are decimal strings in Gwei.

import {
  BACKUP_DONE,
  LOCK_NEEDS_MANUAL_CHECK,
  SAME_LOCK,
  type ClusterView,
  type DepositDetail,
  type DepositFile,
  type DepositStep,
  type DepositVerdict,
  type DepositView,
  type DepositWord,
  type FollowedRequest,
  type NodeView,
  type OperatorStatus,
} from "$api";

import { t } from "../../lib/messages";
import { blocksAnother, stakeOf } from "../../model/stake";
import type { KnownValidator } from "../../model/validator-names";
import { isOnline, operatorName, operatorTitle } from "../../model/words";
import type { PaymentWay } from "../stake/order.svelte";

/** The amount of each validator's next deposit, or `null` if no deposit is due. */
export function nextAmount(step: DepositStep): string | null {
  return step.kind === "first" || step.kind === "rest" ? step.amount : null;
}

/** The total for all validators in this step, which is how much the paying wallet needs. */
export function totalOf(step: DepositStep): string {
  if (step.kind === "first") return (BigInt(step.amount) * BigInt(step.validators)).toString();
  return step.kind === "rest" ? (BigInt(step.missing) * BigInt(step.validators)).toString() : "0";
}

/** Finds the deposit file for this step. It's matched by its amounts, because file names depend on the plan. */
export function fileFor(step: DepositStep, files: readonly DepositFile[]): DepositFile | null {
  const amount = nextAmount(step);
  return files.find((file) => file.deposits.length > 0 && file.deposits.every((one) => one.amount === amount)) ?? null;
}

/**
 * Returns up to ten deposits from a file that still have to be made. If the node doesn't say which validators
 * need a deposit, all of the file's deposits count as needed.
 */
export function neededDeposits(
  { validators }: Pick<DepositView, "validators">,
  { deposits }: Pick<DepositFile, "deposits">,
): readonly DepositDetail[] {
  const needed = validators.length === 0 ? deposits : deposits.filter(({ pubkey }) => validators.includes(pubkey));
  return needed.slice(0, 10);
}

/**
 * Returns a cluster's deposits that are in progress: the chain may still drop them, or never receive them. Pass `null`
 * as `cluster` for validators that aren't in any cluster.
 */
export function pendingDeposits(
  view: NodeView | null,
  validators: readonly Pick<KnownValidator, "pubkey" | "cluster">[],
  cluster: string | null,
): FollowedRequest[] {
  const clusterOf = (key: string): string | null => validators.find(({ pubkey }) => pubkey === key)?.cluster ?? null;
  return stakeOf(view).requests.filter(
    (one) => one.kind === "deposit" && blocksAnother(one) && clusterOf(one.validator) === cluster,
  );
}

/** Whether a wallet has sent at least one deposit per validator. `validators` is the number of validators. */
export function areSent(pending: readonly Pick<FollowedRequest, "stage">[], validators: number): boolean {
  return validators > 0 && pending.filter(({ stage }) => stage !== "prepared").length >= validators;
}

/**
 * Lists the ways to pay that the node's deposit check allows, best first:
 *
 * "sender" pays from the withdrawal address itself. "pasted" pays from another account, after the user has pasted the
 * withdrawal address. "launchpad" and "manager" export the deposit data for the staking launchpad or for an Obol
 * Validator Manager.
 */
export function waysOf(verdict: DepositVerdict): PaymentWay[] {
  if (verdict.kind === "manager") return ["manager"];
  if (verdict.kind !== "pay") return [];
  if (!verdict.next.has_transaction) return ["launchpad"];

  // A Safe or a split is a contract, so paying from the withdrawal address itself isn't offered.
  const { kind } = verdict.next.controller;
  return kind === "safe" || kind === "split" ? ["pasted", "launchpad"] : ["sender", "pasted", "launchpad"];
}

/** Whether an operator has the same cluster lock, as proven by their node or confirmed by the user. */
export function isSame(seat: OperatorStatus): boolean {
  return seat.me || SAME_LOCK.includes(seat.lock);
}

/**
 * Whether an operator's backup is tested or confirmed. Always true for this operator, whose backup is checked
 * separately.
 */
export function hasBackup(seat: OperatorStatus): boolean {
  return seat.me || BACKUP_DONE.includes(seat.backup);
}

/** Describes the state of an operator's cluster lock and key share, including what to do next. */
export function lockWord(seat: OperatorStatus): string {
  if (seat.lock === "unknown" && isOnline(seat)) return t("common.lockCheck.connected");

  const state = t(`common.lockCheck.${seat.lock}`);
  if (!needsConfirmation(seat)) return state;
  return `${state} ${t("lock.compare", { name: operatorName(seat) })}`;
}

/** Describes the state of another operator's backup, including what to do next. */
export function backupWord(seat: OperatorStatus, textOf = t): string {
  const { backup } = seat;
  const state = textOf(`common.backupCheck.${backup}`);
  if (BACKUP_DONE.includes(backup)) return state;
  return `${state} ${textOf("deposit.checkWith", { name: operatorName(seat) })}`;
}

/**
 * Whether an operator's node can't prove that it has the same lock, so that the user has to ask them and confirm it.
 */
export function needsConfirmation(seat: OperatorStatus): boolean {
  return LOCK_NEEDS_MANUAL_CHECK.includes(seat.lock);
}

/**
 * Returns the operators' announcements (`DepositWord`) that they're making the next deposit, or have made it. These
 * keep two operators from paying the same deposit.
 */
export function announcements(cluster: ClusterView): {
  mine: DepositWord | null;
  others: { name: string; word: DepositWord }[];
} {
  const me = cluster.seats.find((seat) => seat.me)?.number;
  const name = (number: number): string => {
    const seat = cluster.seats.find((one) => one.number === number);
    return seat === undefined ? t("seats.operator", { number }) : operatorTitle(seat);
  };
  return {
    mine: cluster.deposit.said.find((word) => word.seat === me) ?? null,
    others: cluster.deposit.said.filter((word) => word.seat !== me).map((word) => ({ name: name(word.seat), word })),
  };
}
