// Texts and predicates for the screens that set up a cluster. `Forming` is the state of that setup, which either
// creates a new cluster or changes an existing one. The organizer has seat 1 and invites the others.

import type { ClusterView, Forming, FormingSeat, SeatCheckKind } from "$api";

import { t } from "../../lib/messages";
import { operatorTitle } from "../../model/words";

/**
 * Names an operator of a cluster that's being changed. A new operator doesn't have that cluster, and only sees numbers.
 */
export function nameIn(cluster: ClusterView | null, number: number): string {
  const seat = cluster?.seats.find((one) => one.number === number);
  return seat === undefined ? t("seats.operator", { number }) : operatorTitle(seat);
}

/**
 * The number that a seat's operator has in the cluster. In a changed cluster, it can differ from the seat's number.
 */
export function numberOf({ number, operator }: Pick<FormingSeat, "number" | "operator">): number {
  return operator ?? number;
}

/** Names the operator in a seat. The seat with the number `me` is marked as "you", so pass 0 to leave that out. */
export function seatName(seat: FormingSeat, me: number): string {
  if (!seat.taken) return t("seats.free.name");
  const name = seat.nickname === "" ? t("seats.operator", { number: numberOf(seat) }) : seat.nickname;
  return seat.number === me ? t("seats.you", { name }) : name;
}

/**
 * Whether this operator is the organizer. A cluster that was planned outside Hearth (`record` is set) has no organizer,
 * even though its author has the first seat.
 */
export function isOrganizer({ me, record }: Pick<Forming, "me" | "record">): boolean {
  return me === 1 && record === null;
}

/**
 * Lists the operators that the user can remove from their seats. Only the organizer can, and not during the ceremony.
 */
export function guestsOf(forming: Forming): { number: number; name: string }[] {
  if (!isOrganizer(forming) || forming.stage === "ceremony") return [];
  const guests = forming.seats.filter(({ number, taken }) => number > 1 && taken);
  return guests.map((seat) => ({ number: seat.number, name: seatName(seat, forming.me) }));
}

/** Describes the current stage of the setup in a sentence. `say` looks up the text. */
export function stageSentence({ stage, seats, me }: Forming, say = t): string {
  if (stage !== "inviting") return say(`forming.stage.${stage}`);
  if (seats.every((seat) => seat.taken)) return say("forming.stage.drawing");
  return say(me === 1 ? "forming.stage.inviting" : "forming.stage.invited");
}

/** Returns the operators who didn't respond in the last key ceremony. */
export function silentOperators({ silent, seats }: Pick<Forming, "seats" | "silent">): FormingSeat[] {
  return seats.filter((seat) => silent.includes(seat.number));
}

/** Lists the checks that this computer has failed. */
export function failedHere({ seats, me }: Pick<Forming, "seats" | "me">): SeatCheckKind[] {
  const own = seats.find((seat) => seat.number === me);
  return (own?.checks ?? []).filter((check) => !check.good).map((check) => check.kind);
}

/** Whether a seat belongs to a current operator who stays in the cluster that's being changed (`changed`). */
export function stays(seat: FormingSeat, forming: Forming, changed: ClusterView | null): boolean {
  const number = numberOf(seat);
  return (
    typeof seat.operator === "number" &&
    forming.change?.leaving.includes(number) === false &&
    // A higher number belongs to an operator who is being added.
    number <= (changed?.seats.length ?? Infinity)
  );
}

/** Names the operator who has taken a seat, or who is expected to take it. */
export function seatTitle(seat: FormingSeat, forming: Forming, changed: ClusterView | null): string {
  if (seat.taken) return seatName(seat, 0);
  if (forming.change === null) return t("seatPlan.seat", { number: seat.number });
  return stays(seat, forming, changed) ? nameIn(changed, numberOf(seat)) : t("seats.newcomer");
}

/**
 * Whether this operator has yet to say that the words match. Until then, no screen may show the others' answers: they
 * would tempt the operator to skip the call, and an impostor's answer looks like a friend's.
 */
export function owesAnswer({ stage, seats, me }: Pick<Forming, "stage" | "seats" | "me">): boolean {
  if (stage !== "inviting" && stage !== "agreeing") return false;
  return !seats.some((seat) => seat.number === me && seat.agreed);
}

/** Describes the progress of a seat's operator in a few words. The ceremony's own steps are shown by `Ceremony`. */
export function seatState(seat: FormingSeat, forming: Forming): string {
  const { stage } = forming;
  const me = seat.number === forming.me;
  if (!seat.taken) return t("seats.state.open");
  if (stage === "formed") return t("ceremony.done");
  if (stage === "ceremony") return seat.here || me ? t("seats.state.connected") : t("seats.state.coming");
  // An operator who was added by node record (ENR) only connects for the ceremony.
  if (seat.named) return t("seats.state.ceremonyOnly");
  if (!seat.here && !me) return t("seats.state.offline");
  if (stage === "inviting" || (!me && owesAnswer(forming))) return t("seats.state.online");
  if (!seat.agreed) return t("seats.state.comparing");
  return seat.ready ? t("seats.state.ready") : t("seats.state.agreed");
}

/** Names one of the checks that are run on each operator's computer. */
export function checkWord(kind: SeatCheckKind): string {
  return t(`seats.check.${kind}`);
}

const CEREMONY_STEPS = [0, 1, 2, 3, 4, 5, 6] as const;

/** Names a step of the key ceremony. Any step after the last one in `CEREMONY_STEPS` is shown as step 7, "Done". */
export function stepWord(step: number, isSplit: boolean): string {
  // A split validator already has its deposit, and must never get another.
  if (isSplit && step === 2) return t("ceremony.step.2.split");
  return t(`ceremony.step.${CEREMONY_STEPS[step] ?? 7}`);
}
