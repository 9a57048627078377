import type {
  DepositCheck,
  FileReceiver,
  PreparedFile,
  PrepareStakeReply,
  PrepareStakeRequest,
  Transaction,
  UiError,
  WalletResult,
} from "$api";

import { Failure, type Backend } from "../../backend/backend";
import { asUiError } from "../../backend/errors";
import { keepsTerms, notAsConfirmed } from "./sheet";

/** Time for which a checked transaction waits for the choice of a way. */
export const FRESH_MS = 300_000;

/** Way to pay. `sender`: from the withdrawal address, in the browser. All others need that address pasted. */
export type PaymentWay = "sender" | "pasted" | FileReceiver;
/** Deposit that the owner has chosen. */
export type DepositOrder = {
  validator: string;
  way: PaymentWay;
  overrides: DepositCheck[];
  anyway?: boolean;
  keyshares?: string;
};

export type OrderRequest = Omit<PrepareStakeRequest, "seen">;
type Explained = { request: OrderRequest; reply: PrepareStakeReply };

/** Progress of an order. `not_sent`: the node has dropped its transaction, so another try needs a new one. */
export type OrderStep =
  | { kind: "asking" }
  | (Explained &
      (
        | { kind: "explained" | "not_sent" }
        | { kind: "signing"; transaction: Transaction }
        | { kind: "file"; file: PreparedFile }
      ));

/** One transaction on its way from the explanation to the wallet. The node learns of every one that did not leave the window. */
export class StakeOrder {
  #step = $state.raw<OrderStep>({ kind: "asking" });
  #busy = $state(false);
  #error = $state.raw<UiError | null>(null);
  /** Number of the request while only the window has its transaction. */
  #held: number | null = null;
  #closed = false;

  readonly step = $derived(this.#step);
  readonly busy = $derived(this.#busy);
  readonly error = $derived(this.#error);

  constructor(
    readonly backend: Backend,
    /** Gets the errors that come after the end. */
    readonly onlateError: (error: UiError) => void,
    /** Whether the confirmed sheet allows a transaction on this chain. */
    readonly allows: (chain: number) => boolean,
  ) {}

  explain(request: OrderRequest): Promise<void> {
    return this.#run(async () => {
      this.#step = {
        kind: "explained",
        request,
        reply: await this.backend.call("prepare_stake", { ...request, seen: null }),
      };
    });
  }

  /** Gets the transaction for the explanation that the owner has read. */
  confirm({ request, reply: { hash, sheet } }: Explained): Promise<void> {
    return this.#run(async () => {
      const reply = await this.backend.call("prepare_stake", { ...request, seen: hash });
      if (reply.file !== undefined) {
        this.#step = { kind: "file", request, reply, file: reply.file };
        if (this.#closed) await this.report({ kind: "not_sent" });
        return;
      }
      if (reply.transaction === null) throw new Error("the node has returned no transaction");
      if (!this.allows(reply.transaction.chain_id) || !keepsTerms(request.kind, sheet, reply.sheet)) {
        await this.#send(reply.request, { kind: "not_sent" });
        throw new Failure(notAsConfirmed());
      }
      [this.#step, this.#held] = [{ kind: "signing", request, reply, transaction: reply.transaction }, reply.request];
      if (this.#closed) this.close();
    });
  }

  restart(): void {
    [this.#step, this.#error] = [{ kind: "asking" }, null];
  }

  /** Notes that the transaction leaves the window, or that this has failed. */
  leave(left: boolean): void {
    this.#held = left || this.#step.kind !== "signing" ? null : this.#step.reply.request;
    if (this.#closed) this.close();
  }

  async report(result: WalletResult): Promise<void> {
    const step = this.#step;
    if ((step.kind !== "signing" && step.kind !== "file") || result.kind === "unknown") return;
    this.#held = null;
    if (result.kind === "not_sent") this.#step = { ...step, kind: "not_sent" };
    await this.#send(step.reply.request, result);
  }

  /** Takes back a transaction that has not left the window. Another operator may have paid since its check. */
  expire(): void {
    if (this.#held !== null) void this.report({ kind: "not_sent" });
  }

  close(): void {
    const held = this.#held;
    [this.#closed, this.#held] = [true, null];
    void this.#send(held, { kind: "not_sent" });
  }

  async #send(request: number | null, result: WalletResult): Promise<void> {
    if (request === null) return;
    await this.#run(async () => {
      await this.backend.call("report_stake", { request, result });
    });
  }

  async #run(work: () => Promise<void>): Promise<void> {
    [this.#busy, this.#error] = [true, null];
    try {
      await work();
    } catch (thrown) {
      this.#error = asUiError(thrown);
      if (this.#closed) this.onlateError(this.#error);
    }
    this.#busy = false;
  }
}
