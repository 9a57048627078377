import { SSV_PAGES, type SsvTerms } from "$api";

import type { App } from "../../model/app.svelte";
import { keepDraft } from "../../model/draft.svelte";
import { addressIn } from "../forming/plan";
import { entriesIn, numbersIn, textsIn, SSV_NETWORKS, ssvNetwork, type SsvNetwork } from "./choice";

/** The fields of all SSV pages, with their defaults. Every value is a string, exactly as typed. */
const EMPTY = {
  /** The page that the user was last on, by its name in `#/ssv/…` URLs. */
  page: "operators",
  network: "",
  operators: "",
  seats: "4",
  /** The IDs of the operators from the last suggestion, or "awaited" while the node is working on one. */
  suggested: "",
  owner: "",
  nonce: "",
  /** Whether the validators are new: `new` or `existing`. */
  way: "new",
  /** A JSON object that maps operator IDs to the addresses of their key ceremony servers. */
  servers: "{}",
  validators: "1",
  kind: "plain",
  withdrawal: "",
  folder: "",
  keystores: "",
  /** The existing validators to split, as indexes or public keys. */
  named: "",
  /** The path of the existing validators' signing history. */
  history: "",
  /** Where to save the key shares of existing validators. */
  file: "",
  /** The key shares file to register. If it's empty, the one that the node made last is used. */
  registered: "",
  /** How many days of fees the registration should pay for. */
  days: "180",
  /** Each validator's stake in ETH, for when the node can't find it out. */
  stake: "",
  /** What the user typed into the lookup on the fees page. */
  subject: "",
};

/** The user's input on all SSV pages. It's saved as a draft, so it survives closing the app. */
export class SsvPlan {
  input = $state({ ...EMPTY });
  /** The keystores' password, which is never saved. */
  password = $state("");
  /** The keystores to send to a server. They aren't saved, because the app only sends what was chosen in its dialog. */
  files = $state.raw<string[]>([]);
  readonly #app: App;
  readonly #servers = $derived(textsIn(this.input.servers));
  readonly chosen = $derived(numbersIn(this.input.operators));

  constructor(app: App) {
    this.#app = app;
    keepDraft(
      app,
      "ssv",
      () => ({ ...this.input }),
      (draft) => {
        this.input = { ...EMPTY, ...draft };
      },
    );
  }

  /** The networks to choose from. The node's own is always included, because it may be a private one that has SSV. */
  get networks(): string[] {
    return [...SSV_NETWORKS, this.#nodeNetwork].filter((name, position, all) => all.indexOf(name) === position);
  }

  get network(): string {
    return this.networks.includes(this.input.network) ? this.input.network : this.#nodeNetwork;
  }

  get #nodeNetwork(): string {
    return this.#app.node.view?.network?.name ?? ssvNetwork(null);
  }

  /** The URLs of SSV's websites for this network. */
  get pages(): (typeof SSV_PAGES)[SsvNetwork] {
    return SSV_PAGES[ssvNetwork(this.network)];
  }

  /** The address that the user typed for an operator's key ceremony server. */
  server(operator: number): string {
    return this.#servers[operator] ?? "";
  }

  setServer(operator: number, address: string): void {
    this.input.servers = JSON.stringify({ ...this.#servers, [operator]: address });
  }

  /** The operators and owner for new key shares. If no nonce was typed, the node reads it from the chain. */
  get terms(): SsvTerms {
    const { operators, owner, nonce } = this.input;
    return {
      operators: entriesIn(operators),
      owner: addressIn(owner) ?? owner.trim(),
      nonce: /^\d{1,9}$/.test(nonce.trim()) ? Number(nonce) : null,
    };
  }
}
