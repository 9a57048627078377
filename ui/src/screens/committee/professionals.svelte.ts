import type { Committee } from "$api";

import type { App } from "../../model/app.svelte";
import { keepDraft } from "../../model/draft.svelte";
import { numbersIn, serversIn, type OperatorChoice } from "../ssv/choice";

/** Operators for the professionals' seats of a committee, kept as a draft. Its home seats are always chosen. */
export class Professionals implements OperatorChoice {
  input = $state({ operators: "", seats: "", suggested: "", servers: "{}" });
  readonly network: string;
  /** Seats to fill. */
  readonly wanted: number;
  /** Deletes the draft. */
  readonly forget: () => void;
  readonly #homes: number[];

  constructor(app: App, { terms, seats }: Committee) {
    const hired = seats.filter(({ kind }) => kind === "professional");
    this.network = terms.network;
    this.wanted = hired.length;
    this.#homes = seats.filter((seat) => !hired.includes(seat)).flatMap(({ operator }) => operator?.number ?? []);

    this.input.operators = hired.flatMap(({ operator }) => operator?.number ?? []).join(", ");
    this.forget = keepDraft(
      app,
      // A number is another operator on each network.
      `professionals.${terms.network}`,
      () => ({ ...this.input }),
      (draft) => (this.input = { ...draft, seats: String(seats.length) }),
    );
  }

  get numbers(): number[] {
    return numbersIn(this.input.operators).filter((number) => !this.#homes.includes(number));
  }

  get chosen(): number[] {
    return [...this.#homes, ...this.numbers].sort((one, other) => one - other);
  }

  /** Address of an operator's server for key ceremonies, as typed. */
  server(operator: number): string {
    return serversIn(this.input.servers)[operator] ?? "";
  }

  setServer(operator: number, address: string): void {
    this.input.servers = JSON.stringify({ ...serversIn(this.input.servers), [operator]: address });
  }
}
