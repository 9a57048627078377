import type { VoteStep } from "$api";

/** Step of a chart: votes on time in percent, of the cluster and of the network. */
export type SharePoint = { from_ms: number; ours: number; network: number };

/** Steps with votes. */
export function sharePoints(steps: readonly VoteStep[]): SharePoint[] {
  return steps.flatMap(({ from_ms, sums }) => {
    if (sums.votes === 0 || sums.network_votes === 0) return [];
    return [
      { from_ms, ours: (100 * sums.on_time) / sums.votes, network: (100 * sums.network_on_time) / sums.network_votes },
    ];
  });
}

/** Indexes of validators in a typed list. */
export function indexesIn(typed: string): string[] {
  return [...new Set(typed.split(/[\s,;]+/).filter((part) => /^\d{1,13}$/.test(part)))];
}
