import type { App } from "./app.svelte";
import { Query } from "./query.svelte";

export const DAY_MS = 86_400_000;

/** The last days of UTC, with today, as the time of a plot. */
export function lastDays(days: number, nowMs: number): { from: number; until: number; stepMs: number } {
  const until = nowMs - (nowMs % DAY_MS) + DAY_MS;
  return { from: until - days * DAY_MS, until, stepMs: DAY_MS };
}

/** Trends of a cluster, loaded again each minute. */
export function followTrends({ backend, node }: App, cluster: () => string): Query<"trends"> {
  const trends = new Query(backend, "trends");
  const id = $derived(cluster());
  $effect(() => {
    void node.minuteMs;
    if (!node.stale) void trends.ask({ cluster: id, validators: false });
  });
  return trends;
}
