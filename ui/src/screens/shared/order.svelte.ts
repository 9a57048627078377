import type {
  DepositCheck,
  PrepareSharedReply,
  SafeMessage,
  SharedAction,
  SharedConfirmations,
  Transaction,
  UiError,
  WalletResult,
} from "$api";

import { Failure } from "../../backend/backend";
import { asUiError } from "../../backend/errors";
import type { App } from "../../model/app.svelte";
import { notAsConfirmed } from "../stake/sheet";

/** An action, and the node's description of it for the user to confirm. */
type Explained = { action: SharedAction; reply: PrepareSharedReply };

/**
 * How far an action has gotten. It starts at `asking`, and is `explained` while the user reads the confirmation. The
 * wallet is then either `signing` a message or `sending` a transaction, which ends in `done` or `declined`. After
 * `declined`, the confirmation is shown again.
 */
export type OrderStep =
  | { kind: "asking" }
  | (Explained &
      ({ kind: "explained" | "declined" | "signing" | "done" } | { kind: "sending"; transaction: Transaction }));

/**
 * Takes one action of a shared stake's member from its confirmation to their wallet.
 *
 * Once the node has prepared a payment, it blocks any other. So if a payment never reaches a wallet, this reports that
 * to the node.
 */
export class SharedOrder {
  step = $state.raw<OrderStep>({ kind: "asking" });
  busy = $state(false);
  error = $state.raw<UiError | null>(null);
  /** The deposit checks that the user has chosen to override. */
  readonly overrides: DepositCheck[] = [];
  /** Whether the transaction has been handed to a wallet, and so might be sent. */
  #hasLeft = false;
  #closed = false;

  constructor(
    readonly app: Pick<App, "backend" | "toasts">,
    readonly cluster: string,
  ) {}

  /** Asks the node to describe an action, without confirming anything yet. */
  explain(action: SharedAction): Promise<void> {
    this.restart();
    return this.#run(async () => {
      const reply = await this.#prepare(action, null, {
        assignment: false,
        doubt: false,
        wallet: null,
        replaced: null,
      });
      this.step = { kind: "explained", action, reply };
    });
  }

  /**
   * Gets the transaction or message for the confirmation that the user has `read`, and passes it on to the wallet.
   * `allows` tells whether a chain ID matches the network that the confirmation showed.
   */
  confirm(read: Explained, confirmations: SharedConfirmations, allows: (chain: number) => boolean): Promise<void> {
    return this.#run(async () => {
      const { transaction, message } = await this.#prepare(read.action, read.reply.hash, confirmations);
      const chain = (transaction ?? message)?.chain_id;
      if (this.#closed || chain === undefined || !allows(chain)) {
        await this.#reportPayment(read.action, { kind: "not_sent" });
        if (!this.#closed) throw new Failure(notAsConfirmed());
      } else if (transaction !== null) {
        this.#hasLeft = false;
        this.step = { ...read, kind: "sending", transaction };
      } else if (message !== null) {
        await this.#sign(read, message);
      }
    });
  }

  restart(): void {
    this.step = { kind: "asking" };
    this.error = null;
  }

  /** Records that the transaction is being handed to a wallet, or with `false`, that the handover failed. */
  leave(hasLeft: boolean): void {
    this.#hasLeft = hasLeft;
    if (this.#closed) this.expire();
  }

  /** Records what the wallet did with the transaction. An unknown result changes nothing. */
  async report(result: WalletResult): Promise<void> {
    const { step } = this;
    if (step.kind !== "sending" || result.kind === "unknown") return;
    this.step = { ...step, kind: result.kind === "sent" ? "done" : "declined" };
    await this.#run(() => this.#reportPayment(step.action, result));
  }

  /** Withdraws the transaction, unless it has already been handed to a wallet. */
  expire(): void {
    if (!this.#hasLeft) void this.report({ kind: "not_sent" });
  }

  stopSigning(): void {
    if (this.step.kind !== "signing") return;
    this.app.backend.cancelSigning().catch((thrown: unknown) => (this.error = asUiError(thrown)));
  }

  close(): void {
    this.#closed = true;
    this.stopSigning();
    this.expire();
  }

  async #sign(read: Explained, message: SafeMessage): Promise<void> {
    const { backend } = this.app;
    if (backend.app === null) throw new Error("only the desktop app can do this");
    this.step = { ...read, kind: "signing" };
    try {
      const { signature } = await backend.app.shared.sign(message);
      if (signature !== null) {
        const change = { kind: "signed", hash: read.reply.hash, signature } as const;
        await backend.call("change_shared", { cluster: this.cluster, change });
      }
      this.step = { ...read, kind: signature === null ? "declined" : "done" };
    } catch (thrown) {
      this.step = { ...read, kind: "explained" };
      throw thrown;
    }
  }

  /** `seen` is the hash of the description that the user has confirmed, or `null` to only get that description. */
  #prepare(action: SharedAction, seen: string | null, confirmations: SharedConfirmations): Promise<PrepareSharedReply> {
    return this.app.backend.call("prepare_shared", {
      cluster: this.cluster,
      action,
      seen,
      confirmations,
      overrides: [...this.overrides],
    });
  }

  async #reportPayment({ kind }: SharedAction, result: WalletResult): Promise<void> {
    if (kind !== "pay") return;
    await this.app.backend.call("change_shared", { cluster: this.cluster, change: { kind: "sent", result } });
  }

  async #run(work: () => Promise<void>): Promise<void> {
    this.busy = true;
    this.error = null;
    try {
      await work();
    } catch (thrown) {
      this.error = asUiError(thrown);
      // The dialog is gone, so it can't show the error.
      if (this.#closed) this.app.toasts.show(`${this.error.message} ${this.error.remedy}`);
    }
    this.busy = false;
  }
}
