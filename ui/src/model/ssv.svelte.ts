import { untrack } from "svelte";

import type { SsvFailure, SsvKeystoresRequest, SsvProgress, SsvReply, SsvTask, SsvTaskKind, UiError } from "$api";

import type { Backend } from "../backend/backend";
import { asUiError } from "../backend/errors";
import type { Clock } from "../lib/clock";
import type { App } from "./app.svelte";

/** How often to poll while the node is working on a task. */
const REFRESH_MS = 250;

/**
 * The node's background tasks for SSV, such as loading the operator directory. The node runs one at a time, and keeps
 * the results even while the app is closed.
 */
export class SsvModel {
  reply = $state.raw<SsvReply | null>(null);
  /** Error of the latest request, as opposed to a task that failed. */
  error = $state.raw<UiError | null>(null);
  readonly busy = $derived((this.reply?.running ?? null) !== null);
  #requests = 0;
  /** Whether a task is being started. */
  #isStarting = $state(false);
  /** Whether the node is known to be ready for a new task. */
  readonly isIdle = $derived(this.reply !== null && !this.busy && !this.#isStarting);

  constructor(
    readonly backend: Backend,
    readonly clock: Clock,
  ) {}

  /** Refreshes during a task, until the returned function is called. */
  follow(): () => void {
    return this.clock.every(REFRESH_MS, () => {
      if (this.busy) void this.refresh();
    });
  }

  refresh(): Promise<void> {
    return this.#request(() => this.backend.call("ssv", {}));
  }

  start(network: string, task: SsvTask): Promise<void> {
    return this.#start(() => this.backend.call("ssv_start", { network, task }));
  }

  /** Starts the task that opens keystores for a split. */
  openKeystores(request: SsvKeystoresRequest): Promise<void> {
    return this.#start(() => this.backend.call("ssv_open_keystores", request));
  }

  /** Turns on alerts for an account. */
  async adopt(account: string | null): Promise<void> {
    try {
      if (account !== null) await this.backend.call("ssv_follow", { account });
    } catch (thrown) {
      this.error = asUiError(thrown);
    }
  }

  stop(): Promise<void> {
    return this.#request(() => this.backend.call("ssv_stop", {}));
  }

  /** Returns the progress of this kind of task, or `null` if it isn't running. */
  progressOf(task: SsvTaskKind): SsvProgress | null {
    const running = this.reply?.running ?? null;
    return running?.task === task ? running : null;
  }

  /** Returns the latest failure if it belongs to this kind of task, and `null` otherwise. */
  failureOf(task: SsvTaskKind): SsvFailure | null {
    const failed = this.reply?.failed ?? null;
    return failed?.task === task ? failed : null;
  }

  /**
   * Starts a task. A second call is ignored while the first is pending, as after a double click. The node would refuse
   * it, and that would hide the progress of the first.
   */
  async #start(ask: () => Promise<SsvReply>): Promise<void> {
    if (this.#isStarting) return;
    this.#isStarting = true;
    await this.#request(ask);
    this.#isStarting = false;
  }

  /** The reply to the latest request wins, in whatever order replies arrive. */
  async #request(ask: () => Promise<SsvReply>): Promise<void> {
    const request = ++this.#requests;
    try {
      const reply = await ask();
      if (request !== this.#requests) return;
      this.reply = reply;
      this.error = null;
    } catch (thrown) {
      if (request === this.#requests) this.error = asUiError(thrown);
    }
  }
}

/** Follows the tasks while a component is shown. */
export function followSsv({ backend, clock, node }: App): SsvModel {
  const model = new SsvModel(backend, clock);
  $effect(() => {
    if (node.connected) void untrack(() => model.refresh());
  });
  $effect(() => model.follow());
  return model;
}
