import { untrack } from "svelte";

import type { Forming, UiError } from "$api";

import { asUiError } from "../backend/errors";
import type { Backend, CommandName, RequestOf } from "../backend/backend";
import type { Clock } from "../lib/clock";
import { textIn } from "../lib/input";
import type { App } from "./app.svelte";

/** Time between two updates from the node, for a screen about the new cluster and for the top bar. */
const REFRESH_MS = 1_000;
const TOP_BAR_REFRESH_MS = 10_000;

/** Command on the cluster that is being formed. Each returns the new state. */
type FormingCommand = Extract<
  CommandName,
  | "plan_cluster"
  | "plan_change"
  | "set_reach"
  | "take_seat"
  | "prepare_record"
  | "set_definition"
  | "save_invite"
  | "name_seat"
  | "reopen_seat"
  | "agree"
  | "set_ready"
  | "begin_ceremony"
  | "leave_forming"
>;

/** Cluster that is being formed. The top bar and all screens share this state. */
export class FormingModel {
  /** `undefined` until the first response. */
  forming = $state.raw<Forming | null | undefined>(undefined);
  /** The same while the cluster has no keys yet; `null` afterwards. */
  readonly unfinished = $derived(this.forming?.stage === "formed" ? null : (this.forming ?? null));
  /** Error of the last command. */
  error = $state.raw<UiError | null>(null);
  /** Error of the last refresh. */
  refreshError = $state.raw<UiError | null>(null);
  busy = $state(false);
  /** Seat whose invitation is shown as a QR code. */
  codeOf = $state<number | null>(null);
  /** Whether the form of the plan is at its question for the operator's name. */
  asksName = $state(false);
  /** Network of the plan or invitation that was on the screen last. */
  previewedNetwork = $state<string | null>(null);
  /** Network that the clients need. A plan from elsewhere has none at first. */
  readonly network = $derived(textIn(this.forming?.plan.network ?? "") ?? this.previewedNetwork);
  #refreshes = 0;
  /** Last refresh whose reply is outdated, by a later reply or by a command. */
  #outdated = 0;

  constructor(
    readonly backend: Backend,
    readonly clock: Clock,
  ) {}

  /** For a screen that opens. It shows no error and no QR code of another one. */
  open(): this {
    this.error = null;
    void this.show(null);
    return this;
  }

  /** Refreshes until the returned function is called. */
  follow(ms = REFRESH_MS): () => void {
    return this.clock.every(ms, () => {
      void this.refresh();
    });
  }

  async refresh(): Promise<void> {
    const refresh = ++this.#refreshes;
    try {
      const { forming } = await this.backend.call("forming", { code_of: this.codeOf });
      if (refresh <= this.#outdated) return;
      this.#outdated = refresh;
      this.forming = forming;
      this.refreshError = null;
    } catch (thrown) {
      if (refresh > this.#outdated) this.refreshError = asUiError(thrown);
    }
  }

  /** Runs a command. Returns whether it succeeded. */
  async act<C extends FormingCommand>(command: C, request: RequestOf<C>): Promise<boolean> {
    this.busy = true;
    this.error = null;
    this.#outdated = this.#refreshes;
    try {
      const { forming } = await this.backend.call(command, request);
      this.#outdated = this.#refreshes;
      this.forming = forming;
      return true;
    } catch (thrown) {
      this.error = asUiError(thrown);
      return false;
    } finally {
      this.busy = false;
    }
  }

  async show(seat: number | null): Promise<void> {
    this.codeOf = seat;
    this.#outdated = this.#refreshes;
    await this.refresh();
  }
}

/** Keeps the top bar up to date. Another operator can cause the next stage. */
export function followNewCluster({ node, newCluster }: App): void {
  const isForming = $derived(newCluster.unfinished !== null);
  $effect(() => {
    if (node.stale) return undefined;
    void untrack(() => newCluster.refresh());
    return isForming ? newCluster.follow(TOP_BAR_REFRESH_MS) : undefined;
  });
}
