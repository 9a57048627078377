import type { UiError } from "$api";

import { asUiError } from "../backend/errors";
import type { Phase, ServerLink, ServerOrder } from "../backend/server";

/** The state of an SSH connection to a server, or of the attempt to set one up. */
export class ServerLogin {
  phase = $state.raw<Phase | null>(null);
  /** What the server said during a pending or failed login. */
  message = $state("");
  /** The error from the last call of `order`. */
  error = $state.raw<UiError | null>(null);
  /** The name of the server that `phase` is about, as the user typed it. */
  destination = $state("");
  /** Prompt that was answered last in the current login. */
  #answered = $state.raw<{ id: number; text: string } | null>(null);

  constructor(private readonly link: ServerLink | null) {}

  /** Whether `ssh` repeats the prompt that was just answered, which is its only sign of a wrong answer. */
  get asksAgain(): boolean {
    const { phase } = this;
    if (phase?.kind !== "asking" || this.#answered === null) return false;
    return phase.id !== this.#answered.id && phase.prompt.text === this.#answered.text;
  }

  /** Starts following the connection, and calls `onConnected` whenever it's reported as up. Returns a function that stops. */
  follow(onConnected?: () => void): () => void {
    const stop = this.link?.follow((phase, message = "", destination = this.destination) => {
      this.phase = phase;
      this.message = message;
      this.destination = destination;
      if (phase.kind === "connected" || phase.kind === "failed") this.#answered = null;
      if (phase.kind === "connected") onConnected?.();
    });
    return () => stop?.();
  }

  /** Sends a command for the connection, such as `connect`. A failure is stored in `error`. */
  async order(order: ServerOrder): Promise<void> {
    const { phase } = this;
    const isAnswer = order.action === "answer" && phase?.kind === "asking";
    this.#answered = isAnswer ? { id: phase.id, text: phase.prompt.text } : null;

    this.error = null;
    try {
      await this.link?.order(order);
    } catch (thrown) {
      this.error = asUiError(thrown);
    }
  }

  /** Clears a failed first login, so that the page asks for the server's address again. */
  forgetAttempt(): void {
    this.phase = null;
    this.message = "";
  }
}
