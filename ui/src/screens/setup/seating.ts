import type { ClusterView, Committee, Forming, FormingSeat, SeatKind, SetupStepKind } from "$api";

import { initialOf, type Seat, type Seating, type SeatLevel } from "../../components/ring/seats";
import { t } from "../../lib/messages";
import type { Frame, PlannedSeat } from "../../model/frame.svelte";
import { needed } from "../forming/plan";
import { numberOf, owesAnswer, seatState, seatTitle, stays } from "../forming/words";

/** Ring of a plan or an invitation that the node does not have. Only the seats with a name are taken. */
export function plannedSeating(planned: readonly PlannedSeat[]): Seating {
  const seats = planned.map(({ kind, name = "" }, index): Seat => ({
    number: index + 1,
    me: kind === "me",
    name: name === "" ? kindWord(kind) : name,
    initial: initialOf(name, index + 1),
    level: name === "" && kind !== "me" ? "free" : "taken",
    state: "",
  }));
  return { ...seating(seats), needsAll: false, sentence: t("ring.planned", { seats: seats.length }) };
}

/** Ring of friends in the lobby. `changed`: cluster whose operators they change. */
export function lobbySeating(forming: Forming, changed: ClusterView | null): Seating {
  const seats = forming.seats.map((seat): Seat => {
    const me = seat.number === forming.me;
    const name = seatTitle(seat, forming, changed);
    const level = levelInLobby(seat, forming);
    return {
      number: numberOf(seat),
      me,
      name,
      initial: initialOf(stays(seat, forming, changed) ? name : seat.nickname, numberOf(seat)),
      level,
      state: seatState(seat, forming),
      hidesState: level === "free" || level === "lit",
      ...(typeof seat.rtt_ms === "number" && { note: t("seats.latency", { ms: seat.rtt_ms }) }),
    };
  });
  const ring = seating(seats.sort((one, other) => one.number - other.number));
  // An absent operator of a ceremony has agreed as well.
  if (forming.stage === "ceremony") ring.sentence = t("ring.agreed", { n: seats.length, seats: seats.length });
  return { ...ring, needed: Math.max(ring.needed, forming.plan.threshold) };
}

function levelInLobby({ number, taken, named, here, agreed }: FormingSeat, forming: Forming): SeatLevel {
  const { stage, me } = forming;
  if (stage === "formed") return "lit";
  if (!taken) return "free";
  if (stage === "ceremony") return here || number === me ? "agreed" : "absent";
  if (!here && !named && number !== me) return "absent";
  return agreed && !owesAnswer(forming) ? "agreed" : "taken";
}

/** Ring of a plan with professionals. `chosen`: those of an open choice, which replace the stored ones. */
export function committeeSeating(committee: Committee, ownName: string, chosen: Frame["professionals"]): Seating {
  const isDone = (step: SetupStepKind): boolean =>
    committee.steps.some(({ kind, state }) => kind === step && state === "done");
  const isConfirmed = isDone("operators") && committee.due !== "begin";
  const hired = committee.seats.filter(({ kind }) => kind === "professional");
  const seats = committee.seats.map((seat): Seat => {
    const { number, kind, state } = seat;
    const isChoosing = kind === "professional" && chosen.length > 0;
    const { operator, name = "" } = isChoosing
      ? (chosen[hired.indexOf(seat)] ?? {})
      : { operator: seat.operator?.number, name: kind === "me" ? ownName : seat.name };

    let level: SeatLevel = "taken";
    if (kind !== "me" && operator === undefined && name === "") level = "free";
    else if (isDone("keys") && !isChoosing) level = "lit";
    else if (kind === "professional" ? isConfirmed && !isChoosing : isDone("words")) level = "agreed";

    const registered = kind === "professional" ? operator : undefined;
    return {
      number,
      me: kind === "me",
      name: name === "" ? kindWord(kind) : name,
      initial: registered === undefined ? initialOf(name, number) : String(registered),
      ...(registered !== undefined && { note: t("committee.operator", { operator: registered }) }),
      level,
      state: isChoosing ? "" : state.charAt(0).toLowerCase() + state.slice(1),
      hidesState: level === "free" || kind === "me" || seat.ready,
    };
  });
  // Professionals are chosen, and are not asked to agree.
  return seating(seats, false);
}

function kindWord(kind: SeatKind): string {
  return t(`seatPlan.kind.${kind === "charon" ? "professional" : kind}`);
}

/** The sentence counts the seats toward the next level. */
function seating(seats: Seat[], countsAgreed = true): Seating {
  const at = (level: SeatLevel): number => seats.filter((seat) => seat.level === level).length;
  const all = seats.length;
  const ring = { seats, needed: needed(all) };
  if (at("lit") === all) return { ...ring, flame: "lit", sentence: t("ring.lit", { seats: all }) };
  const sentence =
    !countsAgreed || at("free") > 0 || at("agreed") === 0
      ? t("ring.taken", { n: all - at("free"), seats: all })
      : t("ring.agreed", { n: at("agreed"), seats: all });
  return { ...ring, flame: "unlit", needsAll: true, sentence };
}
