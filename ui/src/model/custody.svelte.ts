import { untrack } from "svelte";

import type { KeysReply, OperatorKeyFacts } from "$api";

import type { Backend } from "../backend/backend";
import type { App } from "./app.svelte";
import { has } from "./features";

/** Facts for the verdict that the view does not have: key shares with their backups, and an open question. */
export class Custody {
  /** By the id of their cluster. */
  keys = $state.raw<Readonly<Record<string, KeysReply>>>({});
  operatorKey = $state.raw<OperatorKeyFacts | undefined>();
  /** Whether the owner has not decided if this computer may sleep. */
  asksAwake = $state(false);
  #loads = 0;

  constructor(readonly backend: Backend) {}

  /** Takes the newer reply of a screen. */
  note(cluster: string | null, keys: KeysReply): void {
    this.#loads += 1;
    this.operatorKey = keys.operator_key;
    if (cluster !== null) this.keys = { ...untrack(() => this.keys), [cluster]: keys };
  }

  /** A request that fails keeps the earlier reply. */
  async load(clusters: readonly string[], hasOperator: boolean): Promise<void> {
    const load = ++this.#loads;
    const settings = this.backend.call("settings", { cluster: null }).catch(() => null);
    const ofNode = hasOperator ? this.backend.call("keys", { cluster: clusters[0] ?? null }).catch(() => null) : null;
    const replies = clusters.map((cluster) =>
      this.backend.call("keys", { cluster }).then(
        (keys) => [[cluster, keys] as const],
        () => [],
      ),
    );
    const [keys, reply] = [(await Promise.all(replies)).flat(), await settings];
    const loaded = Object.fromEntries(keys);
    this.keys = load === this.#loads ? { ...this.keys, ...loaded } : { ...loaded, ...this.keys };
    this.asksAwake = reply?.settings.keep_awake === null;
    const operatorKey = (await ofNode)?.operator_key;
    if (load === this.#loads && operatorKey !== undefined) this.operatorKey = operatorKey;
  }
}

/** Loads the facts again each minute, on each screen, when a cluster comes or changes its stage, and with other tasks. */
export function followCustody({ node, custody, router }: App): void {
  const clusters = $derived((node.view?.clusters ?? []).map(({ id, stage }) => `${id} ${stage}`).join());
  const withKeys = $derived((node.view?.clusters ?? []).filter((cluster) => has(cluster, "key_shares")));
  const hasOperator = $derived(node.view?.node.ssv_operator !== undefined);
  const tasks = $derived(node.view?.node.tasks?.map(({ subject }) => subject.kind).join());
  $effect(() => {
    void [clusters, tasks, hasOperator, node.minuteMs, router.route];
    if (!node.stale)
      void untrack(() =>
        custody.load(
          withKeys.map(({ id }) => id),
          hasOperator,
        ),
      );
  });
}
