import type { OldClientReply, OldClientRequest, OldClientView, UiError } from "$api";

import type { Backend } from "../../backend/backend";
import { asUiError } from "../../backend/errors";

/** A request without its validators. The condition applies `Omit` to each action separately. */
type OldClientAction<Request = OldClientRequest> = Request extends unknown ? Omit<Request, "validators"> : never;

/** Where the node finds keystores: a `folder` on its own computer, or `files` that the app sends to a server. */
export type KeystoreSource = { folder: string; files: string[] };

export function isEmpty({ folder, files }: KeystoreSource): boolean {
  return folder.trim() === "" && files.length === 0;
}

/** The validator client that has the keys of `validators`, as the node sees it. */
export class OldClient {
  view = $state.raw<OldClientView | null>(null);
  /** Why the user's latest action failed. */
  error = $state.raw<UiError | null>(null);
  /** Why the node couldn't look at the client. */
  checkError = $state.raw<UiError | null>(null);
  busy = $state(false);
  readonly isRemoved = $derived(this.view?.step === "removed" && this.checkError === null);
  #isChecking = false;
  /** Counts the user's actions, so that a slow check can't overwrite the result of a later one. */
  #actions = 0;

  constructor(
    readonly backend: Backend,
    readonly validators: () => readonly string[],
  ) {}

  /** Returns `null` if the node refused. */
  async act(action: OldClientAction): Promise<OldClientReply | null> {
    this.#actions += 1;
    this.busy = true;
    try {
      const reply = await this.#call(action);
      this.view = reply.client;
      this.error = null;
      return reply;
    } catch (thrown) {
      this.error = asUiError(thrown);
      return null;
    } finally {
      this.busy = false;
    }
  }

  /** Has the node look for the keys, unless it's still answering another request. */
  async check(): Promise<void> {
    if (this.#isChecking || this.busy) return;
    const actions = this.#actions;
    this.#isChecking = true;
    try {
      const { client } = await this.#call({ action: "check" });
      if (actions === this.#actions) this.view = client;
      this.checkError = null;
    } catch (thrown) {
      this.checkError = asUiError(thrown);
    } finally {
      this.#isChecking = false;
    }
  }

  /** Says which block the validators would miss without their keys, or why that's unknown. `null` if there's none. */
  async blockAhead(): Promise<string | null> {
    try {
      return (await this.#call({ action: "check_blocks" })).block_ahead;
    } catch (thrown) {
      return asUiError(thrown).remedy;
    }
  }

  #call(action: OldClientAction): Promise<OldClientReply> {
    return this.backend.call("old_client", { validators: [...this.validators()], ...action });
  }
}
