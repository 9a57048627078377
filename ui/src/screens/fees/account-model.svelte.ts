import type { SsvChange, SsvWatched } from "$api";
import { untrack } from "svelte";

import type { App } from "../../model/app.svelte";
import { feesOfAccount } from "../../model/paid-fees";
import { followSsv, type SsvModel } from "../../model/ssv.svelte";
import type { Waiting } from "../../model/waits";
import { SsvPlan } from "../ssv/plan.svelte";
import { hasArrived, type Begun } from "./change";

/** Time between two readings of the chain: about an epoch, and about a slot while a transaction is expected. */
const [REFRESH_MS, WAITING_MS] = [384_000, 12_000];

/** Validators of an account as the chain has them, and the owner's change. Create it with the component. */
export class AccountModel {
  readonly plan: SsvPlan;
  readonly tasks: SsvModel;
  /** Change whose dialog is open. */
  begun = $state.raw<Begun | null>(null);
  /** Transaction that a wallet has sent, until its effect shows. */
  sent = $state.raw<{ kind: SsvChange["kind"]; wait: Waiting } | null>(null);
  #latest: { begun: Begun; before: SsvWatched } | null = null;
  #isDue = $state(true);

  constructor(
    readonly app: App,
    readonly subject: string,
  ) {
    this.plan = new SsvPlan(app);
    this.tasks = followSsv(app);

    // A reading would replace the transaction of an open dialog.
    $effect(() => {
      if (!this.#isDue || !this.tasks.isIdle || this.begun !== null) return;
      this.#isDue = false;
      void untrack(() => this.tasks.start(this.network, { kind: "watch", subject }));
    });
    const isExpected = $derived(this.sent !== null && app.node.nowMs < this.sent.wait.sinceMs + REFRESH_MS);
    $effect(() =>
      app.clock.every(isExpected ? WAITING_MS : REFRESH_MS, () => {
        this.read();
      }),
    );
    $effect(() => {
      if (this.sent === null || this.watched === null || this.#latest === null) return;
      if (hasArrived(this.#latest.begun, this.#latest.before, this.watched)) this.sent = null;
    });
  }

  /** An own account is on the node's network, whatever the draft has. */
  get network(): string {
    const { view } = this.app.node;
    return (feesOfAccount(view, this.subject).length > 0 ? view?.network?.name : undefined) ?? this.plan.network;
  }

  /** The node keeps its latest reading, which can be about another account. */
  get watched(): SsvWatched | null {
    const watched = this.tasks.reply?.watched;
    return watched?.subject.toLowerCase() === this.subject.toLowerCase() ? watched : null;
  }

  read(): void {
    this.#isDue = true;
  }

  begin(begun: Begun): void {
    this.#latest = this.watched && { begun, before: this.watched };
    this.begun = begun;
    this.sent = null;
  }

  /** Closes the dialog. `wait`: that for the block of a sent transaction. */
  end(wait?: Waiting): void {
    if (wait !== undefined && this.begun !== null) this.sent = { kind: this.begun.change.kind, wait };
    this.begun = null;
    this.read();
  }
}
