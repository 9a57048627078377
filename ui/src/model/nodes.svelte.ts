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

  follow(): () => void {
    const stop = this.shell?.follow((list) => (this.list = list.map(toEntry)));
    return () => stop?.();
  }

  /**
   * Switches the window to a node, and opens `route` there. Without a route, the node opens where its setup stands.
   * Switching reloads the page, so all of its state is lost.
   */
  async show(id: number, route?: Route): Promise<void> {
    if (this.list.some((entry) => entry.id === id && entry.isShown)) {
      this.app.router.go(route ?? { name: "home" });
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
    this.app.place.chooseServer(route);
  }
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
