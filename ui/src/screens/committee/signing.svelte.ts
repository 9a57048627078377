import type { SetupStepKind, Transaction, TransactionSheet } from "$api";

import { currentStep, type CommitteeModel } from "../../model/committee.svelte";
import type { Waiting } from "../../model/waits";
import { explanationOf, isAsRead, type Explanation } from "../stake/sheet";

/** Step of a checklist that needs a wallet. */
export type WalletAction = "register_operator" | "admit_owner" | "register" | "set_fee_recipient";
type Purpose = { action: WalletAction; step: SetupStepKind | undefined };

/** Transaction of a checklist, from its sheet to its block. Create it with the component. */
export class Signing {
  /** Sheet on the screen. `hasChanged`: it replaces one that the owner has confirmed. */
  open = $state.raw<{
    explanation: Explanation;
    transaction: Transaction | (() => Promise<Transaction | null>);
    hasChanged?: boolean;
  } | null>(null);
  /** Transaction that a wallet has sent, until the checklist advances. */
  sent = $state.raw<(Purpose & { wait: Waiting }) | null>(null);
  #purpose: Purpose | null = null;

  constructor(readonly model: CommitteeModel) {
    // Nothing is due while the node reads the chain again, which must not interrupt a wallet. The exception is the
    // registration of validators, because the contract also accepts key shares that have become invalid.
    $effect(() => {
      const due = model.state?.due ?? null;
      const action = this.#purpose?.action;
      if (due !== null && due !== this.sent?.action) this.sent = null;
      if (this.open !== null && due !== action && (due !== null || action === "register")) this.open = null;
    });
  }

  /** Opens the sheet. With a quote, the plan stays open for changes until the owner confirms. */
  async begin(action: WalletAction, days: number | null, quote?: TransactionSheet): Promise<void> {
    const { state } = this.model;
    this.#purpose = { action, step: state ? currentStep(state)?.kind : undefined };
    if (quote !== undefined) {
      this.open = { explanation: explanationOf(quote), transaction: () => this.#confirm(days, quote) };
      return;
    }
    const prepared = (await this.model.act({ action: "prepare", days }))?.prepared;
    if (prepared) this.open = { explanation: explanationOf(prepared), transaction: prepared.transaction };
  }

  noteSent(wait: Waiting): void {
    this.sent = this.#purpose && { ...this.#purpose, wait };
    this.open = null;
    void this.model.act({ action: "refresh" });
  }

  async #confirm(days: number | null, quote: TransactionSheet): Promise<Transaction | null> {
    const prepared = (await this.model.act({ action: "prepare", days }))?.prepared ?? null;
    if (this.open === null) return null;
    if (prepared !== null && isAsRead(explanationOf(quote).sheet, prepared.sheet)) return prepared.transaction;
    this.open = prepared && {
      explanation: explanationOf(prepared),
      transaction: prepared.transaction,
      hasChanged: true,
    };
    return null;
  }
}
