import type { FollowedRequest, NodeView, PendingChange, RequestStage, StakeView } from "$api";

/** Stages in which another transaction of the same kind would be a duplicate. Same rule as `RequestStage::blocks_another` of hearth-api. */
const BLOCKING: readonly RequestStage[] = ["prepared", "sent", "in_block", "accepted"];

/** Transactions of a node. One of an earlier version has none. */
export function stakeOf(view: { node: Partial<Pick<NodeView["node"], "stake">> } | null): StakeView {
  return { requests: [], announced: [], unannounced: [], lido: null, ...view?.node.stake };
}

export function blocksAnother({ stage }: Pick<FollowedRequest, "stage">): boolean {
  return BLOCKING.includes(stage);
}

/** Whether a request can still change. */
export function isUnderWay(request: Pick<FollowedRequest, "stage">): boolean {
  return blocksAnother(request) || request.stage === "queued";
}

/** Text that changes whenever a request of the validator comes, goes or changes its stage. */
export function stagesOf(requests: readonly FollowedRequest[], pubkey: string): string {
  return requests.flatMap(({ validator, id, stage }) => (validator === pubkey ? [`${id} ${stage}`] : [])).join();
}

/**
 * Time until which the source of a consolidation has duties; `null` if it has none left, or the request is another one.
 *
 * After the duties, the request has the date of the move, which is the last one in the queues. Without these, the validator stays on.
 */
export function dutiesEndMs(
  { kind, until_ms: untilMs }: Pick<FollowedRequest, "kind" | "until_ms">,
  pending: readonly PendingChange[],
): number | null {
  if (kind !== "move" || untilMs === null) return null;
  return untilMs === Math.max(...pending.map((change) => change.until_ms ?? 0)) ? null : untilMs;
}
