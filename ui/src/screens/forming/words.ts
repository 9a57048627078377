import type { ClusterView, Forming, FormingSeat, Reachability, SeatCheckKind } from "$api";

import { t } from "../../lib/messages";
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

export type SeatWord = { word: string; tone: "plain" | "info" | "warning" | "ok" | "ash" };

/** Progress of the operator on a seat, in two words. */
export function seatState(seat: FormingSeat, stage: Forming["stage"], me: boolean): SeatWord {
  if (!seat.taken) return { word: t("seats.state.open"), tone: "ash" };
  if (stage === "ceremony") {
    if (seat.step === null)
      return {
        word: seat.here ? t("seats.state.connected") : t("seats.state.coming"),
        tone: seat.here ? "info" : "ash",
      };
    return { word: t("seats.state.step", { step: seat.step }), tone: seat.step >= 7 ? "ok" : "info" };
  }
  if (seat.named) return { word: t("seats.state.ceremonyOnly"), tone: "info" };
  if (!seat.here && !me) return { word: t("seats.state.offline"), tone: "warning" };
  if (stage === "inviting") return { word: t("seats.state.online"), tone: "ok" };
  if (!seat.agreed) return { word: t("seats.state.comparing"), tone: "info" };
  if (stage === "agreeing") return { word: t("seats.state.agreed"), tone: "ok" };
  return seat.ready ? { word: t("seats.state.ready"), tone: "ok" } : { word: t("seats.state.notReady"), tone: "info" };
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
