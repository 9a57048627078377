import type { ClusterView, NodeInfo } from "$api";

/** Whether this node is in an active cluster that has no operator to spare, so that no time is good for a restart. */
export function hasNoSpare(clusters: readonly ClusterView[]): boolean {
  return clusters.some(
    ({ stage, health, seats }) => stage === "active" && health.spare === 0 && seats.some(({ me }) => me),
  );
}

/**
 * Returns the node's sentence about the next good time to restart, or `null` if none is known or it has passed. Older
 * nodes don't report it.
 */
export function restartSentence({ restart }: Pick<NodeInfo, "restart">, nowMs: number): string | null {
  return restart !== null && nowMs < restart.at_ms ? restart.sentence : null;
}
