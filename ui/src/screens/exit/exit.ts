// Helpers for the Exit page. Each operator signs a validator's voluntary exit separately. The exit's stage is
// "agreeing" until enough operators have signed, and then "released" until the chain has processed it.

import type { ClusterView, ExitDetail, OperatorStatus, ValidatorDetail } from "$api";

import { short, when } from "../../lib/format";
import { count, t } from "../../lib/messages";
import { operatorName } from "../../model/words";

type Seats = readonly OperatorStatus[];
type Validators = readonly ValidatorDetail[];
/** A cluster's operators, and how many of them must sign an exit. */
type Signers = Pick<ClusterView, "seats" | "needed">;

/** A validator's name: its index, or its shortened public key if it doesn't have an index yet. */
export function nameOf({ index, pubkey }: ValidatorDetail): string {
  return index ?? short(pubkey);
}

/**
 * Whether this operator can sign the exit: the validator is active, and its exit still needs this operator's signature.
 */
export function isOpen({ stage, exit, exit_ms }: ValidatorDetail, seats: Seats): boolean {
  if (stage !== "active" || exit_ms !== null) return false;
  if (exit === null) return true;
  return exit.stage === "agreeing" && !isSignedByMe(exit, seats);
}

/** Whether others have signed the exit and this operator has not. */
export function isAwaited(validator: ValidatorDetail, seats: Seats): boolean {
  return validator.exit !== null && isOpen(validator, seats);
}

/** Whether this operator's signature would be the last one that the exit needs. */
export function isLast({ exit }: ValidatorDetail, needed: number): boolean {
  return (exit?.operators.length ?? 0) + 1 >= needed;
}

export function namesOf(validators: Validators): string {
  return validators.map(nameOf).join(", ");
}

/** The phrase that the user has to type to confirm the exits. */
export function phraseFor(validators: Validators): string {
  return count("exit.phrase", validators.length, { name: namesOf(validators) });
}

/** Describes the state of a validator's exit, or of the validator itself if it isn't exiting. */
export function exitState({ stage, exit, exit_ms, paid_out }: ValidatorDetail, { seats, needed }: Signers): string {
  if (paid_out) return t("exit.paidOut");
  if (stage === "active" && exit_ms !== null) return t("exit.until", { when: when(exit_ms, Date.now()) });
  if (exit === null || stage === "inactive" || stage === "slashed") return t(`validator.stage.${stage}`);
  if (exit.stage === "agreeing")
    return t("exit.agreeing", { n: exit.operators.length, needed, names: signerNames(exit, seats) });
  if (typeof exit.refusal === "string") return t("exit.refused", { reason: exit.refusal });
  return exit.stage === "released" ? t("exit.released") : t("exit.onChain");
}

/** Returns the page's headline, which is the most important fact about the cluster's exits. */
export function summary(validators: Validators, seats: Seats): string {
  const awaited = validators.filter((one) => isAwaited(one, seats)).length;
  if (awaited > 0) return count("exit.awaited", awaited);

  const requested = validators.filter(isExitRequested);
  const leaving = validators.filter(isExiting).length;
  if (leaving > 0) return count("exit.exiting", leaving);
  if (requested.length > 0) return count("exit.waiting", requested.length);

  const unpaid = validators.filter(({ stage, paid_out }) => stage === "inactive" && !paid_out).length;
  if (unpaid > 0) return count("exit.unpaid", unpaid);
  const paid = validators.filter(({ paid_out }) => paid_out).length;
  return paid > 0 ? count("exit.exited", paid) : t("exit.noneExiting");
}

/** Whether an exit has enough signatures or is on the chain, while the validator still has duties. */
export function isExiting(validator: ValidatorDetail): boolean {
  return isExitRequested(validator) && (validator.exit_ms !== null || validator.exit?.stage !== "agreeing");
}

/** Whether an operator has signed the exit or the chain has one, and the validator hasn't exited or been slashed. */
function isExitRequested({ stage, exit, exit_ms }: ValidatorDetail): boolean {
  return (exit !== null || exit_ms !== null) && stage !== "inactive" && stage !== "slashed";
}

function isSignedByMe(exit: ExitDetail, seats: Seats): boolean {
  return seats.some(({ me, number }) => me && exit.operators.includes(number));
}

function signerNames({ operators }: ExitDetail, seats: Seats): string {
  const seatOf = (number: number): OperatorStatus | undefined => seats.find((seat) => seat.number === number);
  const name = (seat: OperatorStatus): string => (seat.me ? t("seat.me") : operatorName(seat));
  return operators
    .map((number) => seatOf(number))
    .flatMap((seat) => (seat === undefined ? [] : [name(seat)]))
    .join(", ");
}
