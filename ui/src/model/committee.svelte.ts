import { untrack } from "svelte";

import type { Committee, CommitteeReply, CommitteeRequest, SetupStep, UiError } from "$api";

import type { Backend } from "../backend/backend";
import { asUiError } from "../backend/errors";
import type { App } from "./app.svelte";
import { setupOf } from "./setup";

/** Committee of SSV Network that this node has planned or joined. All screens share this state. */
export class CommitteeModel {
  /** `undefined` until the first reply. */
  state = $state.raw<Committee | null | undefined>(undefined);
  /** The same until its first duty. */
  readonly unfinished = $derived(this.state?.finished === false ? this.state : null);
  /** Error of the latest command. */
  error = $state.raw<UiError | null>(null);
  refreshError = $state.raw<UiError | null>(null);
  busy = $state(false);
  #requests = 0;
  /** Request whose reply is the state. */
  #shown = 0;

  constructor(readonly backend: Backend) {}

  /** For a screen that opens. It shows no error of another one. */
  open(): this {
    this.error = null;
    void this.refresh();
    return this;
  }

  /** Does nothing during a command, whose form must stay on the screen. */
  async refresh(): Promise<void> {
    if (this.busy) return;
    const request = ++this.#requests;
    try {
      const { committee } = await this.backend.call("committee", { action: "show" });
      if (request < this.#shown) return;
      this.#shown = request;
      this.state = committee;
      this.refreshError = null;
    } catch (thrown) {
      if (request > this.#shown) this.refreshError = asUiError(thrown);
    }
  }

  /** Runs a command, after those of `before`. `null`: one has failed. */
  async act(request: CommitteeRequest, before?: () => Promise<unknown>): Promise<CommitteeReply | null> {
    this.busy = true;
    this.error = null;
    this.#shown = ++this.#requests;
    try {
      await before?.();
      const reply = await this.backend.call("committee", request);
      this.state = reply.committee;
      return reply;
    } catch (thrown) {
      this.error = asUiError(thrown);
      return null;
    } finally {
      this.busy = false;
    }
  }
}

/** Step that needs this person, or else the first one that is not done. */
export function currentStep({ steps }: Committee): SetupStep | undefined {
  return steps.find(({ state }) => state === "open") ?? steps.find(({ state }) => state !== "done") ?? steps.at(-1);
}

/** Reads the committee again whenever the setup advances, which the command line can cause as well. */
export function followCommittee({ node, committee }: App): void {
  const setup = $derived(setupOf(node.view));
  const progress = $derived([setup?.committee, setup?.next].join());
  $effect(() => {
    void progress;
    if (!node.stale) void untrack(() => committee.refresh());
  });
}
