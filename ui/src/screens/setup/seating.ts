// Builds the ring, a drawing of the cluster with one seat per operator, for each stage of the setup. A seat's level
// goes from "free" to "taken" to "agreed", and to "lit" once it has its key share. "absent" means offline.

import type { ClusterView, Committee, Forming, FormingSeat, SetupStepKind } from "$api";

import { initialOf, type Seat, type Seating, type SeatLevel } from "../../components/ring/seats";
import { t } from "../../lib/messages";
import type { Frame, PlannedSeat } from "../../model/frame.svelte";
import type { SeatTaker } from "../../model/own-computers.svelte";
import { needed } from "../forming/plan";
import { numberOf, owesAnswer, seatState, seatTitle, stays } from "../forming/words";

/** The ring for a plan or invitation that the node doesn't have yet. Only named seats and the user's own are taken. */
export function plannedSeating(planned: readonly PlannedSeat[]): Seating {
  const seats = planned.map(({ kind, name = "" }, index): Seat => ({
    number: index + 1,
    me: kind === "me",
    // "friend" is also the default for a seat that nobody has decided on.
    name: name || (kind === "friend" ? t("seatPlan.seat", { number: index + 1 }) : kindWord(kind)),
    initial: initialOf(name, index + 1),
    level: name === "" && kind !== "me" ? "free" : "taken",
    state: "",
  }));
  return { ...buildSeating(seats), needsAll: false, sentence: t("ring.planned", { seats: seats.length }) };
}

/**
 * The ring for the waiting room before the key ceremony. `changed` is the existing cluster, if this is a change to one.
 */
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
  const ring = buildSeating(seats.sort((one, other) => one.number - other.number));
  // Once the ceremony has begun, everyone has agreed, including any operator who is now offline.
  if (forming.stage === "ceremony") ring.sentence = t("ring.agreed", { n: seats.length, seats: seats.length });
  return { ...ring, needed: Math.max(ring.needed, forming.plan.threshold) };
}

function levelInLobby({ number, taken, named, here, agreed }: FormingSeat, forming: Forming): SeatLevel {
  const { stage, me } = forming;
  if (stage === "formed") return "lit";
  if (!taken) return "free";
  if (stage === "ceremony") return here || number === me ? "agreed" : "absent";
  // A `named` seat was assigned by its ENR. That node only connects for the ceremony, so it isn't absent yet.
  if (!here && !named && number !== me) return "absent";
  // The others' answers stay hidden until the user has compared the matching words too.
  return agreed && !owesAnswer(forming) ? "agreed" : "taken";
}

/**
 * The ring for a plan with professional SSV operators. `chosen` lists those that the user is currently picking, which
 * are shown instead of the saved ones.
 */
export function committeeSeating(committee: Committee, ownName: string, chosen: Frame["professionals"]): Seating {
  const isDone = (step: SetupStepKind): boolean =>
    committee.steps.some(({ kind, state }) => kind === step && state === "done");
  const isConfirmed = isDone("operators") && committee.due !== "begin";
  const professionals = committee.seats.filter(({ kind }) => kind === "professional");

  const seats = committee.seats.map((seat): Seat => {
    const { number, kind, state } = seat;
    const isChoosing = kind === "professional" && chosen.length > 0;
    const { operator, name = "" } = isChoosing
      ? (chosen[professionals.indexOf(seat)] ?? {})
      : { operator: seat.operator?.number, name: kind === "me" ? ownName : seat.name };

    const hasAgreed = kind === "professional" ? isConfirmed && !isChoosing : isDone("words");
    let level: SeatLevel = "taken";
    if (kind !== "me" && operator === undefined && name === "") level = "free";
    else if (isDone("keys") && !isChoosing) level = "lit";
    else if (hasAgreed) level = "agreed";

    const ssvOperatorId = kind === "professional" ? operator : undefined;
    return {
      number,
      me: kind === "me",
      name: name === "" ? kindWord(kind) : name,
      initial: ssvOperatorId === undefined ? initialOf(name, number) : String(ssvOperatorId),
      ...(ssvOperatorId !== undefined && { note: t("committee.operator", { operator: ssvOperatorId }) }),
      level,
      state: isChoosing ? "" : state.charAt(0).toLowerCase() + state.slice(1),
      hidesState: level === "free" || kind === "me" || seat.ready,
    };
  });

  // Professionals aren't asked to agree, so the caption doesn't count agreements.
  return buildSeating(seats, false);
}

function kindWord(kind: SeatTaker): string {
  return t(`seatPlan.kind.${kind === "charon" ? "professional" : kind}`);
}

/** Adds the threshold, the flame and a caption, which counts the seats that have reached the next level. */
function buildSeating(seats: Seat[], countsAgreed = true): Seating {
  const countAt = (level: SeatLevel): number => seats.filter((seat) => seat.level === level).length;
  const all = seats.length;
  const ring = { seats, needed: needed(all) };
  if (countAt("lit") === all) return { ...ring, flame: "lit", sentence: t("ring.lit", { seats: all }) };
  const sentence =
    !countsAgreed || countAt("free") > 0 || countAt("agreed") === 0
      ? t("ring.taken", { n: all - countAt("free"), seats: all })
      : t("ring.agreed", { n: countAt("agreed"), seats: all });
  return { ...ring, flame: "unlit", needsAll: true, sentence };
}
