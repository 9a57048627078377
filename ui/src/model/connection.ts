// Tracks the node's status view. The node sends one full snapshot, and then incremental updates.

import { STALE_MS, type Health, type NodeView, type UiError } from "$api";

import type { BackendEvent } from "../backend/backend";
import { t } from "../lib/messages";
import { applyUpdate } from "./apply";

/** Last view of the node and the state of the connection. */
export type Connection = {
  readonly view: NodeView | null;
  /** Why the connection is lost; `null` while it works or is being opened. */
  readonly lost: UiError | null;
  /** Whether an update was missed. If so, further updates are ignored until the next snapshot. */
  readonly gap: boolean;
};

export const noConnection: Connection = { view: null, lost: null, gap: false };

/** Which side is older, if the error says that the app and the node have different API versions. */
export function olderSide(error: UiError | null): "app" | "node" | null {
  if (error?.code === "node_too_old") return "node";
  return error?.code === "program_too_old" ? "app" : null;
}

/** Returns the state after a backend event. If the event has no effect, this is the same object. */
export function applyEvent(connection: Connection, received: BackendEvent): Connection {
  if (received.kind === "lost") {
    // The last view says nothing about a node that has come back in another version.
    const known = olderSide(received.error) === null ? connection : noConnection;
    return { ...known, lost: received.error };
  }
  if (received.kind === "connected") return connection.lost === null ? connection : { ...connection, lost: null };

  const { event } = received;
  if ("snapshot" in event) return { view: event.snapshot, lost: null, gap: false };
  if (connection.gap) return connection;
  const view = connection.view === null ? null : applyUpdate(connection.view, event.update);
  return view === null ? { ...connection, gap: true } : { view, lost: null, gap: false };
}

/**
 * Whether the states only differ in values that change all the time: message times, chain heads, measurements and the
 * results of routine duties. Such a change doesn't need to be drawn right away.
 */
export function isMinorChange(before: Connection, after: Connection): boolean {
  if (before.view === null || after.view === null || before.lost !== after.lost || before.gap !== after.gap)
    return false;
  return withoutMeasurements(before.view) === withoutMeasurements(after.view);
}

/** Serializes a view for comparison, with its constantly changing values blanked out. */
function withoutMeasurements(view: NodeView): string {
  const beacons = view.beacons.map((one) => ({ ...one, head_slot: null, latency_ms: null, head_delay_ms: null }));
  const clusters = view.clusters.map((cluster) => ({
    ...cluster,
    next_duty: null,
    upcoming: null,
    absences: { ...cluster.absences, signed: null },
    effectiveness: null,
    // For the balance, only compare whether it's known.
    earnings: cluster.earnings.balance === null,
    // For the latest duties, only compare whether any was done, and which were missed.
    strip: [cluster.strip.some(({ mark }) => mark === "done"), cluster.strip.filter(({ mark }) => mark === "missed")],
    seats: cluster.seats.map((seat) => ({ ...seat, rtt_ms: null, last_seen_ms: null, clock_offset_ms: null })),
  }));
  const node = { ...view.node, restart: view.node.restart?.good };
  return JSON.stringify({ ...view, node, seq: 0, at_ms: 0, slot: null, checks: null, beacons, clusters });
}

/** Whether a view is too old to show the current state. */
export function isStale(view: NodeView | null, nowMs: number): boolean {
  return view === null || nowMs - view.at_ms > STALE_MS;
}

/** Returns the health to display, which is unknown (`ash`) if the view is missing or stale. */
export function shownHealth(health: Health | null, stale: boolean): Health {
  return health !== null && !stale ? health : { flame: "ash", sentence: t("state.notConnected"), here: 0, spare: 0 };
}
