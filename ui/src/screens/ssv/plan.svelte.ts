import { SSV_PAGES, type SsvTerms } from "$api";

import { SSV_STEPS, type SsvPage } from "../../lib/router";
import type { App } from "../../model/app.svelte";
import { keepDraft } from "../../model/draft.svelte";
import { addressIn } from "../forming/plan";
import { entriesIn, numbersIn, serversIn, ssvNetwork, type SsvNetwork } from "./choice";

/** Input on all pages. Every value is text, as typed. */
const EMPTY = {
  /** Latest page. */
  page: "operators",
  network: "",
  operators: "",
  seats: "4",
  /** Operators of the latest suggestion, or `awaited` while the node makes one. */
  suggested: "",
  owner: "",
  nonce: "",
  /** Whether the validators are new: `new` or `existing`. */
  way: "new",
  servers: "{}",
  validators: "1",
  kind: "plain",
  withdrawal: "",
  folder: "",
  keystores: "",
  /** Existing validators to split. */
  named: "",
  /** Where existing validators ran: `elsewhere`, or `ssv` for SSV Network. */
  ran: "elsewhere",
  history: "",
  file: "",
  /** File to register, if it is not the latest one. */
  registered: "",
  days: "180",
  /** Stake of each validator in ETH, if the node cannot find it. */
  stake: "",
  subject: "",
};

/** Choices and input of the owner on all pages about SSV Network. They are stored, also while the window is closed. */
export class SsvPlan {
  input = $state({ ...EMPTY });
  /** Password of the keystores. It is not stored. */
  password = $state("");
  readonly #app: App;
  readonly #servers = $derived(serversIn(this.input.servers));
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

  /** Page of the latest visit. */
  get page(): SsvPage {
    return SSV_STEPS.find((known) => known === this.input.page) ?? "operators";
  }

  /** The default is the network that the node follows. A committee there shows that it has SSV Network. */
  get network(): string {
    if (this.input.network !== "") return ssvNetwork(this.input.network);
    const followed = this.#app.node.view?.network?.name ?? null;
    return followed === this.#app.committee.state?.terms.network ? followed : ssvNetwork(followed);
  }

  /** Web pages of SSV Network. */
  get pages(): (typeof SSV_PAGES)[SsvNetwork] {
    return SSV_PAGES[ssvNetwork(this.network)];
  }

  /** Address of an operator's server for key ceremonies, as typed. */
  server(operator: number): string {
    return this.#servers[operator] ?? "";
  }

  setServer(operator: number, address: string): void {
    this.input.servers = JSON.stringify({ ...this.#servers, [operator]: address });
  }

  /** Operators and owner of new key shares. The chain has the nonce, if it is not typed. */
  get terms(): SsvTerms {
    const { operators, owner, nonce } = this.input;
    return {
      operators: entriesIn(operators),
      owner: addressIn(owner) ?? owner.trim(),
      nonce: /^\d{1,9}$/.test(nonce.trim()) ? Number(nonce) : null,
    };
  }
}
