import type { Committee, SsvKnownPart } from "$api";

import type { App } from "../../model/app.svelte";
import { keepDraft } from "../../model/draft.svelte";
import { enteredParts, numbersIn, textsIn, type OperatorChoice, type TypedPart } from "../ssv/choice";

/** Operators for the professionals' seats of a committee, kept as a draft. Its home seats are always chosen. */
export class Professionals implements OperatorChoice {
  input = $state({ operators: "", seats: "", suggested: "", servers: "{}", parts: "{}" });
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

  get entered(): SsvKnownPart[] {
    return enteredParts(this.#homes, (operator, on) => this.part(operator, on));
  }

  /** Client or place of a home, as typed. */
  part(operator: number, on: TypedPart): string {
    return textsIn(this.input.parts)[`${operator} ${on}`] ?? "";
  }

  setPart(operator: number, on: TypedPart, name: string): void {
    this.input.parts = JSON.stringify({ ...textsIn(this.input.parts), [`${operator} ${on}`]: name });
  }

  /** Address of an operator's server for key ceremonies, as typed. */
  server(operator: number): string {
    return textsIn(this.input.servers)[operator] ?? "";
  }

  setServer(operator: number, address: string): void {
    this.input.servers = JSON.stringify({ ...textsIn(this.input.servers), [operator]: address });
  }
}
