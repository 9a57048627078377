import type { CommitteeSeat, SsvDirectoryReply, SsvDirectoryRequest, SsvListed, UiError } from "$api";

import { asUiError } from "../backend/errors";
import { t } from "../lib/messages";
import type { App } from "./app.svelte";
import type { SsvModel } from "./ssv.svelte";

/** Number of an operator, with the name that it claims. Any operator can take any name. */
export function numberedName(number: number, name = ""): string {
  return name === "" ? String(number) : t("ssv.directory.named", { number, name });
}

/** Operator of a seat. A claimed name is in quotes, so no friend can look like the own seat. */
export function numberedSeat(number: number, { kind, name }: Pick<CommitteeSeat, "kind" | "name">): string {
  return kind === "me" ? t("seats.you", { name: number }) : numberedName(number, name);
}

/** Search in the node's copy of the directory of operators, while a component is shown. It never starts a download. */
export class SsvDirectory {
  reply = $state.raw<SsvDirectoryReply | null>(null);
  error = $state.raw<UiError | null>(null);
  readonly isLoaded = $derived((this.reply?.loaded_ms ?? null) !== null);

  constructor(
    readonly app: App,
    tasks: SsvModel,
    readonly request: () => Partial<SsvDirectoryRequest> & { network: string },
  ) {
    $effect(() => {
      // Each reply about tasks repeats the search, because a task may have loaded the directory.
      if (!app.node.connected || tasks.reply === null) return undefined;
      let isLatest = true;
      app.backend.call("ssv_directory", { search: "", order: "record", numbers: [], ...request() }).then(
        (reply) => {
          if (!isLatest) return;
          this.reply = reply;
          this.error = null;
        },
        (thrown: unknown) => {
          if (isLatest) this.error = asUiError(thrown);
        },
      );
      return () => {
        isLatest = false;
      };
    });
  }

  /** Claims of a requested operator. */
  get(operator: number): SsvListed | undefined {
    return this.reply?.requested.find(({ number }) => number === operator);
  }

  /** Requested operators in a text. */
  called(operators: readonly number[]): string {
    return operators.map((number) => this.#homeName(number) ?? numberedName(number, this.get(number)?.name)).join(", ");
  }

  /** The directory does not know the homes of this node's plan. */
  #homeName(number: number): string | undefined {
    const plan = this.app.committee.state;
    if (plan?.terms.network !== this.request().network) return undefined;
    const seat = plan.seats.find(({ kind, operator }) => kind !== "professional" && operator?.number === number);
    return seat && numberedSeat(number, seat);
  }
}
