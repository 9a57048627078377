// "Forming" is the process of setting up a new cluster or changing an existing one: planning it, inviting the other
// operators, agreeing on the plan, and running the key ceremony (DKG).

import { untrack } from "svelte";

import type { Forming, UiError } from "$api";

import { asUiError } from "../backend/errors";
import type { Backend, CommandName, RequestOf } from "../backend/backend";
import type { Clock } from "../lib/clock";
import { textIn } from "../lib/input";
import type { App } from "./app.svelte";

/** How often a screen about the new cluster polls the node. */
const REFRESH_MS = 1_000;
/** How often the top bar polls the node. */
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
  /** The same as `forming` until the cluster has its keys, and `null` afterwards. */
  readonly unfinished = $derived(this.forming?.stage === "formed" ? null : (this.forming ?? null));
  /** Error of the last command. */
  error = $state.raw<UiError | null>(null);
  /** Error of the last refresh. */
  refreshError = $state.raw<UiError | null>(null);
  busy = $state(false);
  /** Whether the planning form is currently asking for the operator's name. */
  asksName = $state(false);
  /**
   * The ID of the node's first cluster, if it has just been created by splitting keys. Its validators are active at
   * once, so the node ends the guided setup before the backup step.
   */
  splitCluster = $state<string | null>(null);
  /** Network of the plan or invitation that was on the screen last. */
  previewedNetwork = $state<string | null>(null);
  /** The network that the Ethereum clients must follow. A plan from someone else doesn't name one at first. */
  readonly network = $derived(textIn(this.forming?.plan.network ?? "") ?? this.previewedNetwork);
  #refreshCount = 0;
  /** Replies to refreshes up to this number are ignored, because a later reply or a command has superseded them. */
  #lastOutdatedRefresh = 0;

  constructor(
    readonly backend: Backend,
    readonly clock: Clock,
  ) {}

  /** Call this when a screen opens. It clears the previous screen's error, and refreshes. */
  open(): this {
    this.error = null;
    this.#lastOutdatedRefresh = this.#refreshCount;
    void this.refresh();
    return this;
  }

  /** Refreshes until the returned function is called. */
  follow(ms = REFRESH_MS): () => void {
    return this.clock.every(ms, () => {
      void this.refresh();
    });
  }

  async refresh(): Promise<void> {
    const refresh = ++this.#refreshCount;
    try {
      const { forming } = await this.backend.call("forming", {});
      if (refresh <= this.#lastOutdatedRefresh) return;
      this.#lastOutdatedRefresh = refresh;
      this.forming = forming;
      this.refreshError = null;
    } catch (thrown) {
      if (refresh > this.#lastOutdatedRefresh) this.refreshError = asUiError(thrown);
    }
  }

  /** Runs a command. Returns whether it succeeded. */
  async act<C extends FormingCommand>(command: C, request: RequestOf<C>): Promise<boolean> {
    this.busy = true;
    this.error = null;
    this.#lastOutdatedRefresh = this.#refreshCount;
    try {
      const { forming } = await this.backend.call(command, request);
      // Also discard the refreshes that started while the command was running.
      this.#lastOutdatedRefresh = this.#refreshCount;
      this.forming = forming;
      return true;
    } catch (thrown) {
      this.error = asUiError(thrown);
      return false;
    } finally {
      this.busy = false;
    }
  }
}

/** Keeps the top bar up to date. It has to poll, because other operators can move the cluster to its next stage. */
export function followNewCluster({ node, newCluster }: App): void {
  const isForming = $derived(newCluster.unfinished !== null);
  $effect(() => {
    if (node.stale) return undefined;
    void untrack(() => newCluster.refresh());
    return isForming ? newCluster.follow(TOP_BAR_REFRESH_MS) : undefined;
  });
}
