// Builds messages ("notes") that the user can copy and send to the other operators, such as to say that their node is
// offline. A "seat" is one operator of a cluster, and the state `dark` means that they're offline.

import { ABSENT_STATES, type Alert, type AlertKind, type ClusterView, type Health, type OperatorStatus } from "$api";

import { atClock, howLong, names } from "../lib/format";
import { count, t } from "../lib/messages";
import { operatorName } from "./words";

/** Message for an offline operator. */
function offlineNote(seat: OperatorStatus, cluster: ClusterView, nowMs: number): string {
  const long = seat.last_seen_ms === null ? null : howLong(nowMs - seat.last_seen_ms);
  const since =
    long === null
      ? t("note.offline.unseen", { name: operatorName(seat), cluster: cluster.name })
      : t("note.offline.since", { name: operatorName(seat), cluster: cluster.name, long });
  return `${since} ${stateNote(cluster)} ${t("note.offline.ask")}`;
}

/** Says whether the cluster is still signing. `here` is the number of operators that are online. */
function stateNote({ health: { here }, needed }: ClusterView): string {
  return here >= needed ? t("note.offline.running", { here, needed }) : t("note.offline.stopped", { here, needed });
}

/** Operators whose signatures are missing: they are offline, or connected without signing. */
export function missingOperators(cluster: ClusterView): OperatorStatus[] {
  return cluster.seats.filter(({ me, state }) => !me && ABSENT_STATES.includes(state));
}

/** Message for operators whose signatures are missing, to paste into the group's chat. */
function missingNote(seats: readonly OperatorStatus[], cluster: ClusterView, nowMs: number): string {
  const [first, second] = seats;
  const isOneOfflineOperator = first !== undefined && second === undefined && first.state === "dark";
  if (isOneOfflineOperator) return offlineNote(first, cluster, nowMs);

  const who = { names: names(seats.map(operatorName)), cluster: cluster.name };
  return `${t("note.missing", who)} ${stateNote(cluster)} ${t("note.missingAsk")}`;
}

/** What to do about operators whose signatures are missing. */
export type AlertNote = {
  /** The names of those that aren't the user's own computers, joined for use in a sentence. */
  names: string;
  /** How many operators the message is for. */
  operators: number;
  /** The message, or `null` if there's nobody to send it to. */
  text: string | null;
  /** Advice for those that are the user's own computers, if any. */
  check: string | null;
};

/** Builds the note for some missing operators. `own` lists the seats that are the user's own computers. */
export function noteFor(
  seats: readonly OperatorStatus[],
  cluster: ClusterView,
  nowMs: number,
  own: readonly number[] = [],
): AlertNote {
  const computers = seats.filter(({ number }) => own.includes(number));
  const people = seats.filter(({ number }) => !own.includes(number));
  return {
    names: names(people.map(operatorName)),
    operators: people.length,
    text: people.length === 0 ? null : missingNote(people, cluster, nowMs),
    check:
      computers.length === 0
        ? null
        : count("note.checkOwn", computers.length, { names: names(computers.map(operatorName)) }),
  };
}

/** Builds the message for an alert, or returns `null` if no other operator can resolve it. */
export function alertNote(
  alert: Alert,
  clusters: readonly ClusterView[],
  nowMs: number,
  ownSeatsOf?: (cluster: ClusterView) => number[],
): AlertNote | null {
  const cluster = clusters.find(({ id }) => id === alert.cluster);
  if (cluster === undefined) return null;
  const seats = missingOperators(cluster).filter(({ number }) => concernsOperator(alert.kind, number));
  if (seats.length === 0) return null;
  return noteFor(seats, cluster, nowMs, ownSeatsOf?.(cluster));
}

function concernsOperator(kind: AlertKind, operator: number): boolean {
  switch (kind.code) {
    case "not_signing":
      // If this node refuses to sign (`reason`) or sees no other operator, the cause is local.
      return kind.reason === null && kind.here > 1;
    case "operator_dark":
    case "operator_not_signing":
      return kind.seat === operator;
    default:
      return false;
  }
}

/** Summarizes the health of a cluster, or of the whole node, in one line for a chat. */
export function statusForChat(cluster: ClusterView | null, health: Health, atMs: number): string {
  const name = cluster?.name ?? t("app.name");
  return t("note.status", { name, sentence: health.sentence, at: atClock(atMs) });
}
