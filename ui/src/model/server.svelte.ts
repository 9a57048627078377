import type { UiError } from "$api";

import { asUiError } from "../backend/errors";
import type { Download, Phase, ServerOrder, ServerShell } from "../backend/server";

/** The server that runs the node, or the attempt to connect to one. */
export class ServerModel {
  phase = $state.raw<Phase | null>(null);
  /** What the server said during a pending or failed login. */
  message = $state("");
  /** Failure of the last order. */
  error = $state.raw<UiError | null>(null);
  unfinished = $state.raw<Download[]>([]);

  constructor(
    /** `null` in a plain browser and in a practice. */
    readonly shell: ServerShell | null,
    /** `null` if the node runs on this computer. */
    readonly name: string | null,
  ) {}

  get isUsed(): boolean {
    return this.name !== null;
  }

  /** Whether a missing view says nothing about the node. */
  get isAway(): boolean {
    return this.isUsed && this.phase?.kind !== "connected";
  }

  follow(): () => void {
    const stop = this.shell?.follow((phase, message = "") => {
      this.phase = phase;
      this.message = message;
      if (this.isUsed && phase?.kind === "connected") void this.findUnfinished();
    });
    return () => stop?.();
  }

  async order(order: ServerOrder): Promise<void> {
    this.error = null;
    try {
      await this.shell?.order(order);
    } catch (thrown) {
      this.error = asUiError(thrown);
    }
  }

  /** After a failure, the next login looks again. */
  async findUnfinished(): Promise<void> {
    this.unfinished = (await this.shell?.unfinished().catch(() => null)) ?? this.unfinished;
  }
}
