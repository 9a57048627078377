import { untrack } from "svelte";

import type { ChangeDisplayRequest, DisplaySettings, ValidatorDetail } from "$api";

import type { Backend } from "../backend/backend";
import { inBatches } from "../lib/batches";
import { short } from "../lib/format";
import type { App } from "./app.svelte";
import { byId, labelsIn, type KnownValidator } from "./validator-names";

/**
 * The validators of all clusters, with the names that the user has given them. Methods that take a `validator` accept
 * its index or its public key.
 */
export class Validators {
  #display = $state.raw<DisplaySettings | null>(null);
  #details = $state.raw<readonly (ValidatorDetail & { cluster: string })[]>([]);
  #latestLoad = 0;

  readonly #labels = $derived(labelsIn(this.#display));
  readonly all: readonly KnownValidator[] = $derived(
    this.#details.map((one) => ({ ...one, label: this.#labels.get(one.pubkey) ?? null })),
  );
  /** The entries of `all`, by public key and by index. */
  readonly #known = $derived(byId(this.all));

  /** Settings for links to an explorer; `null` until the node has sent them. */
  readonly display = $derived(this.#display);

  constructor(readonly backend: Backend) {}

  /** Loads the settings, and the validators of these clusters. */
  async load(clusters: readonly string[]): Promise<void> {
    const load = ++this.#latestLoad;
    // Ignore failures: a cluster that's still starting has no details.
    const display = this.backend.call("display", {}).catch(() => null);
    const details = inBatches(
      clusters,
      (cluster) =>
        this.backend.call("cluster", { cluster }).then(
          ({ validators }) => validators.map((one) => ({ ...one, cluster })),
          () => [],
        ),
      () => load === this.#latestLoad,
    );

    const loadedDisplay = await display;
    const loadedDetails = (await details).flat();
    if (load !== this.#latestLoad) return;

    this.#display = loadedDisplay;
    this.#details = loadedDetails;
  }

  /** Changes names or the explorer. Throws the error of the node. */
  async change(change: Partial<ChangeDisplayRequest>): Promise<void> {
    this.#display = await this.backend.call("change_display", { labels: [], explorer: null, ...change });
  }

  /** Name that the owner gave; `null` if there is none. */
  labelOf(validator: string): string | null {
    return this.#known.get(validator)?.label ?? this.#labels.get(validator) ?? null;
  }

  /** Returns a display name: "name (index)", or only the index. A validator without an index gets its shortened key. */
  nameOf(validator: string): string {
    const known = this.#known.get(validator);
    const id = known?.index ?? (validator.startsWith("0x") ? short(validator) : validator);
    const label = this.labelOf(validator);
    return label === null ? id : `${label} (${id})`;
  }

  /** Returns the URL of a page in the block explorer, or `null` if the user has turned explorer links off. */
  pageOf(kind: "validator" | "slot" | "tx", id: string): string | null {
    const url = this.#display?.explorer_url ?? null;
    return url === null ? null : `${url}/${kind}/${id}`;
  }
}

/**
 * Reloads the validators every minute, on every navigation, and when a cluster appears or changes its stage or size.
 */
export function followValidators({ node, validators, router }: App): void {
  const clusters = $derived(
    (node.view?.clusters ?? []).map(({ id, stage, validators: n }) => `${id} ${stage} ${n}`).join(),
  );
  $effect(() => {
    // Reading these values makes the effect rerun when they change.
    void [clusters, node.minuteMs, router.route];
    if (node.stale) return;
    untrack(() => {
      void validators.load((node.view?.clusters ?? []).map(({ id }) => id));
    });
  });
}

/** Validators whose name, index or key contains every typed word. */
export function matchingValidators<T extends KnownValidator>(all: readonly T[], typed: string): T[] {
  const words = typed
    .toLowerCase()
    .split(/\s+/)
    .filter((word) => word !== "");
  return all.filter(({ label, index, pubkey }) => {
    const text = `${label ?? ""} ${index ?? ""} ${pubkey}`.toLowerCase();
    return words.every((word) => text.includes(word));
  });
}
