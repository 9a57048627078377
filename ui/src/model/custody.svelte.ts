import { untrack } from "svelte";

import type { KeysReply } from "$api";

import type { Backend } from "../backend/backend";
import type { App } from "./app.svelte";
import { has } from "./features";

/** The state of the key shares and their backups, which isn't in the node's status view. */
export class Custody {
  /** The state of each cluster's key shares, by cluster id. */
  keys = $state.raw<Readonly<Record<string, KeysReply>>>({});
  /** Increases with every `load` and `note`, so that a `load` can tell whether it has been overtaken. */
  #generation = 0;

  constructor(readonly backend: Backend) {}

  /** Stores a `keys` reply that a screen has fetched. It takes precedence over any `load` that's still in progress. */
  note(cluster: string | null, keys: KeysReply): void {
    this.#generation += 1;
    if (cluster !== null) this.keys = { ...untrack(() => this.keys), [cluster]: keys };
  }

  /** Reloads everything. If a `keys` request fails, its previous reply is kept. */
  async load(clusters: readonly string[]): Promise<void> {
    const load = ++this.#generation;
    const replies = clusters.map((cluster) =>
      this.backend.call("keys", { cluster }).then(
        (keys) => [[cluster, keys] as const],
        () => [],
      ),
    );

    const loaded = Object.fromEntries((await Promise.all(replies)).flat());

    // If this load has been overtaken, only fill in the clusters that are still missing.
    this.keys = load === this.#generation ? { ...this.keys, ...loaded } : { ...loaded, ...this.keys };
  }
}

/**
 * Reloads the facts every minute, on every navigation, when a cluster appears or changes stage, and when the node's
 * tasks change.
 */
export function followCustody({ node, custody, router }: App): void {
  const clusters = $derived((node.view?.clusters ?? []).map(({ id, stage }) => `${id} ${stage}`).join());
  const clustersWithKeys = $derived((node.view?.clusters ?? []).filter((cluster) => has(cluster, "key_shares")));
  const tasks = $derived(node.view?.node.tasks?.map(({ subject }) => subject.kind).join());

  $effect(() => {
    // Reading these values makes the effect rerun when they change.
    void [clusters, tasks, node.minuteMs, router.route];
    if (!node.stale) void untrack(() => custody.load(clustersWithKeys.map(({ id }) => id)));
  });
}
