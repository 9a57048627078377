import type { ListedNode, NodeEntry, NodesShell } from "../backend/nodes";
import { asUiError } from "../backend/errors";
import { t } from "../lib/messages";
import { href, type Route } from "../lib/router";
import type { App } from "./app.svelte";

export type { NodeEntry, NodeState } from "../backend/nodes";

/** All of the user's nodes. A page belongs to one of them, and can only send commands to that one. */
export class Nodes {
  /** The node on this computer, and then each saved server. It's empty outside the desktop app and in a practice run. */
  list = $state.raw<NodeEntry[]>([]);

  constructor(
    private readonly app: App,
    private readonly shell: NodesShell | null,
  ) {}

  get servers(): NodeEntry[] {
    return this.list.filter(({ kind }) => kind === "server");
  }

  /** The name of this page's node, as it's used within a sentence. */
  get shownName(): string {
    return this.app.server.name ?? t("computer.local");
  }

  /** Whether the user has more than one node, so that the app lists them, and says which one an action affects. */
  get areSeveral(): boolean {
    return this.app.server.isUsed || this.list.length > 1;
  }

  /** Finds the node on a server, or the local node for `null`. */
  on(server: string | null | undefined): NodeEntry | undefined {
    return this.list.find(({ kind, name }) => (kind === "local" ? null : name) === server);
  }

  follow(): () => void {
    const stop = this.shell?.follow((list) => (this.list = list.map(toEntry)));
    return () => stop?.();
  }

  /**
   * Switches the window to a node, and opens `route` there. Without a route, the node opens where its setup stands.
   * Switching reloads the page, so all of its state is lost.
   */
  async show(id: number, route?: Route): Promise<void> {
    const entry = this.list.find((listed) => listed.id === id);
    // Opening an empty local node for a purpose answers the question of where the node runs.
    if (entry?.kind === "local" && route !== undefined) this.app.place.chooseThisComputer();
    if (entry?.isShown === true) {
      this.app.router.go(route ?? (entry.state === "setup" ? { name: "setup", step: "next" } : { name: "home" }));
      return;
    }

    try {
      await this.shell?.show(id, route === undefined ? null : href(route).slice(1));
    } catch (thrown) {
      this.app.toasts.show(asUiError(thrown).message);
    }
  }

  /** Opens the connection page for one more server. Once its node is running, `route` opens there. */
  addServer(route: Route = { name: "home" }): void {
    this.app.place.chooseServer(route, this.app.router.route);
  }
}

/** A node's state in a few words. */
export function stateWords({ state, isWaiting }: NodeEntry): string {
  const isCalm = state === "setup" || state === "healthy" || state === "working";
  return isWaiting && isCalm ? t("nodes.waiting") : t(`nodes.state.${state}`);
}

function toEntry(node: ListedNode): NodeEntry {
  return {
    id: node.id,
    name: node.server ?? t("nodes.local"),
    kind: node.server === null ? "local" : "server",
    isShown: node.is_shown,
    state: node.state,
    isEmpty: node.is_empty,
    isWaiting: node.is_waiting,
  };
}
