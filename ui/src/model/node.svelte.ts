import type { ClusterView, FailedCluster, Health, NodeView } from "$api";

import type { Backend } from "../backend/backend";
import type { Clock } from "../lib/clock";
import {
  applyEvent,
  isMinorChange,
  isStale,
  noConnection,
  olderSide,
  shownHealth,
  type Connection,
} from "./connection";
import { hasNoSpare, restartSentence } from "./restart";
import { defaultCluster } from "./features";

/** How long to wait for the node's first response before showing that it isn't responding. */
export const FIRST_RESPONSE_TIMEOUT_MS = 3_000;

/** The minimum time between two redraws. Updates that arrive faster are drawn together. */
export const PACE_MS = 100;

/** How often `nowMs` advances. */
const TICK_MS = 1_000;

/** How often `nowMs` advances while the user is idle. It's slower because drawing is the UI's largest CPU cost. */
const IDLE_TICK_MS = 30_000;
/** The user counts as idle after this long without any input. */
const IDLE_AFTER_MS = 60_000;

/**
 * The UI's copy of the node's status view, along with the state of the connection and the current time.
 *
 * Events from the node are collected outside the reactive state. To "draw" is to copy them into it, which makes Svelte
 * update the page. That's rate-limited to save CPU time.
 */
export class NodeModel {
  #connection = $state.raw<Connection>(noConnection);
  #nowMs = $state(0);
  readonly #createdMs: number;
  #lastActivityMs: number;
  #draw: (() => void) | null = null;

  readonly nowMs = $derived(this.#nowMs);
  /** `nowMs` rounded down to the minute, for texts that don't show seconds. */
  readonly minuteMs = $derived(Math.floor(this.#nowMs / 60_000) * 60_000);
  readonly view: NodeView | null = $derived(this.#connection.view);
  /** Whether the view may no longer be true. A node that restarts gets a grace period, but a lost server doesn't. */
  readonly stale = $derived.by(() => {
    const { view, lost } = this.#connection;
    return isStale(view, this.#nowMs) || (lost !== null && this.isServerAway());
  });
  /** Whether the node is responding. During a short restart, this is false even though the view isn't stale yet. */
  readonly connected = $derived(!this.stale && this.#connection.lost === null);
  readonly health: Health = $derived(shownHealth(this.#connection.view?.health ?? null, this.stale));
  /** A sentence about the next good time to restart. `null` if none is known, or if signing has stopped (`dark`). */
  readonly restart = $derived(
    this.stale || this.view === null || this.view.health.flame === "dark" || hasNoSpare(this.view.clusters)
      ? null
      : restartSentence(this.view.node, this.#nowMs),
  );
  readonly lost = $derived(this.#connection.lost);
  /** Which side is older, if the versions differ. The node can then only be stopped, restarted and updated. */
  readonly olderSide = $derived(olderSide(this.#connection.lost));
  /** Whether the window still waits for the first response. */
  readonly opening: boolean;
  /** Whether the node has a cluster, even one that does not run. */
  readonly hasClusters = $derived(this.view !== null && this.view.clusters.length + this.view.left_out.length > 0);

  constructor(
    readonly backend: Backend,
    readonly clock: Clock,
    /** Whether the node runs on a server that the app isn't connected to. */
    private readonly isServerAway: () => boolean = () => false,
  ) {
    this.#nowMs = this.#createdMs = this.#lastActivityMs = clock.now();
    this.opening = $derived(
      this.#connection.view === null &&
        this.#connection.lost === null &&
        this.#nowMs - this.#createdMs < FIRST_RESPONSE_TIMEOUT_MS,
    );
  }

  /** Records user activity. If the user was idle, redraws right away. */
  touch(): void {
    const wasIdle = this.clock.now() - this.#lastActivityMs > IDLE_AFTER_MS;
    this.#lastActivityMs = this.clock.now();
    if (wasIdle) this.#draw?.();
  }

  /** Starts following the node and the clock. Returns a function that stops. */
  follow(): () => void {
    // The latest state, which may not have been drawn yet.
    let received = noConnection;
    let drawnMs = -Infinity;
    let cancelDrawing: (() => void) | null = null;
    const draw = (): void => {
      cancelDrawing = null;
      drawnMs = this.#nowMs = this.clock.now();
      this.#connection = received;
    };
    this.#draw = draw;

    const stopFollowing = this.backend.follow((event) => {
      const before = received;
      const connection = applyEvent(before, event);
      received = connection;
      if (connection.gap && !before.gap) this.backend.resync();

      // Don't draw if nothing changed, or if a redraw is already scheduled. A minor change can wait for the next tick.
      if (connection === before || cancelDrawing !== null) return;
      if (!this.stale && isMinorChange(this.#connection, connection)) return;

      // Cap the wait, in case the clock has been set back.
      const wait = Math.min(drawnMs + PACE_MS - this.clock.now(), PACE_MS);
      if (wait <= 0) draw();
      else cancelDrawing = this.clock.after(wait, draw);
    });

    const stopTicking = this.clock.every(TICK_MS, () => {
      const now = this.clock.now();
      const isIdle = now - this.#lastActivityMs > IDLE_AFTER_MS;
      const wasDrawnRecently = now - drawnMs < IDLE_TICK_MS;
      // Skip most ticks while the user is idle, unless the view has just become stale or fresh.
      if (isIdle && wasDrawnRecently && isStale(received.view, now) === this.stale) return;

      if (cancelDrawing === null) draw();
      else this.#nowMs = this.clock.now();
    });

    return () => {
      this.#draw = null;
      stopFollowing();
      cancelDrawing?.();
      stopTicking();
    };
  }

  /** Cluster with this id, or the default one. */
  chosen(id: string | null): ClusterView | null {
    return id === null ? (defaultCluster(this.view?.clusters ?? []) ?? null) : this.cluster(id);
  }

  cluster(id: string): ClusterView | null {
    return this.view?.clusters.find((cluster) => cluster.id === id) ?? null;
  }

  /** Finds a cluster that the node couldn't start. Such a cluster can still be backed up. */
  leftOut(id: string | null): FailedCluster | null {
    return this.view?.left_out.find(({ cluster }) => id !== null && cluster === id) ?? null;
  }

  /**
   * Whether a screen has to wait for this cluster, because the node isn't running it. The node may be starting, or the
   * cluster may be new, replaced or unable to start. A request would get no reply, or a reply about another cluster.
   * For `null`, this is true if the node is starting and has no cluster running yet.
   */
  isAwaited(id: string | null): boolean {
    if (this.view === null || this.chosen(id) !== null) return false;
    return id !== null || this.view.node.state.kind === "starting";
  }

  /** Health of a cluster to show. */
  healthOf(cluster: ClusterView): Health {
    return shownHealth(cluster.health, this.stale);
  }
}
