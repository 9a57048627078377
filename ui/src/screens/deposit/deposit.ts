import type {
  BackupCheck,
  ClusterView,
  DepositCheck,
  DepositDetail,
  DepositFile,
  DepositStep,
  DepositVerdict,
  DepositView,
  DepositWord,
  FollowedRequest,
  NodeView,
  OperatorStatus,
} from "$api";

import { t } from "../../lib/messages";
import { blocksAnother, stakeOf } from "../../model/stake";
import type { KnownValidator } from "../../model/validator-names";
import { operatorName, operatorTitle } from "../../model/words";
import type { PaymentWay } from "../stake/order.svelte";

/** Next deposit for each validator in Gwei; `null` if none is due. */
export function nextAmount(step: DepositStep): string | null {
  return step.kind === "first" || step.kind === "rest" ? step.amount : null;
}

/** Sum of the next deposits in Gwei: as much as the depositing wallet needs. */
export function totalOf(step: DepositStep): string {
  if (step.kind === "first") return (BigInt(step.amount) * BigInt(step.validators)).toString();
  return step.kind === "rest" ? (BigInt(step.missing) * BigInt(step.validators)).toString() : "0";
}

/** File for the next deposit. It is found by its amounts, because file names depend on the plan. */
export function fileFor(step: DepositStep, files: readonly DepositFile[]): DepositFile | null {
  const amount = nextAmount(step);
  return files.find((file) => file.deposits.length > 0 && file.deposits.every((one) => one.amount === amount)) ?? null;
}

/** The first deposits of a file that are still needed. Nodes of earlier versions do not name their validators. */
export function neededDeposits(
  { validators = [] }: Partial<Pick<DepositView, "validators">>,
  { deposits }: Pick<DepositFile, "deposits">,
): readonly DepositDetail[] {
  const needed = validators.length === 0 ? deposits : deposits.filter(({ pubkey }) => validators.includes(pubkey));
  return needed.slice(0, 10);
}

/** Deposits of a cluster that the chain can still drop or never get. `cluster`: `null` for validators of none. */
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

/** Whether a wallet has sent a deposit for each of so many validators. */
export function areSent(pending: readonly Pick<FollowedRequest, "stage">[], validators: number): boolean {
  return validators > 0 && pending.filter(({ stage }) => stage !== "prepared").length >= validators;
}

/** The overrides as a part of a request. Earlier nodes reject the field, so it is left out while it's empty. */
export function overriding(overrides: DepositCheck[]): { overrides?: DepositCheck[] } {
  return overrides.length === 0 ? {} : { overrides };
}

/** Ways to pay that a verdict allows, the best one first. */
export function waysOf(verdict: DepositVerdict): PaymentWay[] {
  if (verdict.kind === "manager") return ["manager"];
  if (verdict.kind !== "pay") return [];
  if (!verdict.next.has_transaction) return ["launchpad"];

  const { kind } = verdict.next.controller;
  return kind === "safe" || kind === "split" ? ["pasted", "launchpad"] : ["sender", "pasted", "launchpad"];
}

/** Whether an operator is known to have the same cluster. */
export function isSame(seat: OperatorStatus): boolean {
  return seat.me || seat.lock === "proven" || seat.lock === "confirmed";
}

/** Backup of another operator. A node of an earlier version does not ask for them. */
export function backupOf({ backup = "tested" }: Partial<Pick<OperatorStatus, "backup">>): BackupCheck {
  return backup;
}

/** Whether a deposit need not wait for the backup of another operator. */
export function hasBackup(seat: OperatorStatus): boolean {
  return seat.me || ["tested", "confirmed"].includes(backupOf(seat));
}

/** State of an operator's cluster lock and key share, with the next step. */
export function lockWord(seat: OperatorStatus): string {
  return t(`lock.state.${seat.lock}`, { name: operatorName(seat) });
}

/** Whether only the operator can confirm that the lock is the same. */
export function needsConfirmation(seat: OperatorStatus): boolean {
  return seat.lock === "not_reported" || seat.lock === "older_version" || seat.lock === "in_validator_client";
}

/** Announcements of the next deposit, by this operator and by others. */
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
