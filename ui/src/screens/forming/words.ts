import type { ClusterView, Forming, FormingSeat, Reachability, SeatCheckKind } from "$api";

import { t } from "../../lib/messages";
import { changeIn } from "../../model/key-shares";
import { operatorTitle } from "../../model/words";

/** Name of an operator of a cluster that is changed. A newcomer does not have the cluster, and knows only numbers. */
export function nameIn(cluster: ClusterView | null, number: number): string {
  const seat = cluster?.seats.find((one) => one.number === number);
  return seat === undefined ? t("seats.operator", { number }) : operatorTitle(seat);
}

/** Number that the operator on a seat has in the cluster. Nodes of earlier versions do not report it. */
export function numberOf({
  number,
  operator = null,
}: Pick<FormingSeat, "number"> & Partial<Pick<FormingSeat, "operator">>): number {
  return operator ?? number;
}

/** Name of the operator on a seat. */
export function seatName(seat: FormingSeat, me: number): string {
  if (!seat.taken) return t("seats.free.name");
  const name = seat.nickname === "" ? t("seats.operator", { number: numberOf(seat) }) : seat.nickname;
  return seat.number === me ? t("seats.you", { name }) : name;
}

/** Whether this operator invites the others. A cluster that was planned elsewhere has no organizer, even though its author has the first seat. */
export function isOrganizer({ me, record }: Pick<Forming, "me" | "record">): boolean {
  return me === 1 && record === null;
}

/** Operators whose seats this one can free. */
export function guestsOf(forming: Forming): { number: number; name: string }[] {
  if (!isOrganizer(forming) || forming.stage === "ceremony") return [];
  const guests = forming.seats.filter(({ number, taken }) => number > 1 && taken);
  return guests.map((seat) => ({ number: seat.number, name: seatName(seat, forming.me) }));
}

/** Stage of a new cluster as a sentence. */
export function stageSentence({ stage, seats }: Forming): string {
  return stage === "inviting" && seats.every((seat) => seat.taken)
    ? t("forming.stage.drawing")
    : t(`forming.stage.${stage}`);
}

/** Operators that did not respond in the last key ceremony. Nodes of earlier versions do not report `silent`. */
export function silentOperators({
  silent = [],
  seats,
}: Pick<Forming, "seats"> & Partial<Pick<Forming, "silent">>): FormingSeat[] {
  return seats.filter((seat) => silent.includes(seat.number));
}

/** How the other operators reach this node. Nodes of earlier versions do not report it. */
export function reachOf({ reach }: Partial<Pick<Forming, "reach">>): Reachability | null {
  return reach ?? null;
}

/** Failed checks of this computer. */
export function failedHere({ seats, me }: Pick<Forming, "seats" | "me">): SeatCheckKind[] {
  const own = seats.find((seat) => seat.number === me);
  return (own?.checks ?? []).filter((check) => !check.good).map((check) => check.kind);
}

/** Whether a seat belongs to an operator who stays in a changed cluster. */
export function stays(seat: FormingSeat, forming: Forming, changed: ClusterView | null): boolean {
  const number = numberOf(seat);
  return (
    typeof seat.operator === "number" &&
    changeIn(forming)?.leaving.includes(number) === false &&
    number <= (changed?.seats.length ?? Infinity)
  );
}

/** Name of the operator who has a seat, or who is expected on it. */
export function seatTitle(seat: FormingSeat, forming: Forming, changed: ClusterView | null): string {
  if (seat.taken) return seatName(seat, 0);
  if (changeIn(forming) === null) return t("seatPlan.seat", { number: seat.number });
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

/** Progress of the operator on a seat, in two words. The page of the ceremony has its steps. */
export function seatState(seat: FormingSeat, forming: Forming): string {
  const { stage } = forming;
  const me = seat.number === forming.me;
  if (!seat.taken) return t("seats.state.open");
  if (stage === "formed") return t("ceremony.done");
  if (stage === "ceremony") return seat.here || me ? t("seats.state.connected") : t("seats.state.coming");
  if (seat.named) return t("seats.state.ceremonyOnly");
  if (!seat.here && !me) return t("seats.state.offline");
  if (stage === "inviting" || (!me && owesAnswer(forming))) return t("seats.state.online");
  if (!seat.agreed) return t("seats.state.comparing");
  return seat.ready ? t("seats.state.ready") : t("seats.state.agreed");
}

/** Name of a check on an operator's computer. */
export function checkWord(kind: SeatCheckKind): string {
  return t(`seats.check.${kind}`);
}

const STEPS = [0, 1, 2, 3, 4, 5, 6] as const;

/** Name of a step of the key ceremony. */
export function stepWord(step: number): string {
  return t(`ceremony.step.${STEPS[step] ?? 7}`);
}
