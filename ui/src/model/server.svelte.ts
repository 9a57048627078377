import type { Download, ServerShell } from "../backend/server";
import { ServerLogin } from "./server-login.svelte";

/** The server that runs this page's node, if any, and the SSH connection to it. */
export class ServerModel extends ServerLogin {
  /** Files that the node has written on the server, but that haven't been downloaded yet. */
  unfinished = $state.raw<Download[]>([]);

  constructor(
    /** The desktop app's server commands, or `null` in a plain browser and in a practice run. */
    readonly shell: ServerShell | null,
    /** The server's name, or `null` if the node runs on this computer. */
    readonly name: string | null,
  ) {
    super(shell);
    this.destination = name ?? "";
  }

  /** Whether the node runs on a server. */
  get isUsed(): boolean {
    return this.name !== null;
  }

  /** Whether the node runs on a server that the app isn't connected to. The node may well be running in that case. */
  get isAway(): boolean {
    return this.isUsed && this.phase?.kind !== "connected";
  }

  override follow(): () => void {
    return super.follow(() => void this.findUnfinished());
  }

  /** Reloads `unfinished`. If that fails, the old list stays until the next login. */
  async findUnfinished(): Promise<void> {
    this.unfinished = (await this.shell?.unfinished().catch(() => null)) ?? this.unfinished;
  }
}
