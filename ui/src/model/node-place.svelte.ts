// The setup asks where the node should run: on this computer or on a server. This file tracks the answer, and the first
// connection to a server. That connection begins on one node's page and ends on the new server's, so the state is kept
// in session storage, along with the names of those two nodes.

import type { NodeView } from "$api";

import { href, parseRoute, type Route } from "../lib/router";
import type { App } from "./app.svelte";
import type { PageStorage } from "./storage";

/** The session storage key of the `State`. */
export const PLACE = "hearth.place";
/**
 * This key is set in a server's own storage while the first connection to it is unfinished. That storage is persistent,
 * because people close the app while they prepare their server.
 */
export const SETS_UP_SERVER = "hearth.place.setsUpServer";

const INVITATION_LINK = /hearth:\/\/join\/\d+\/[\w-]+/;

/** A first connection. `backed_out` means that the user gave it up after signing in. */
type Connection = {
  kind: "connecting" | "backed_out";
  /** The server on whose page it began, or `null` for this computer. */
  from: string | null;
  /** The new server, once the user has named it. */
  to: string | null;
  /** The URL to open on the new server. It may contain an invitation. */
  returnTo: string | null;
  /** The URL to open on the node where it began, if the user goes back. */
  backTo: string | null;
};

/** `local` means that the user chose this computer. */
type State = { kind: "unanswered" | "local" } | Connection;

/** The user's choice of where the node runs. */
export class NodePlace {
  #state = $state.raw<State>({ kind: "unanswered" });
  /** Whether the app has signed in to this page's server, but the user hasn't continued with its node yet. */
  isFirstConnection = $state(false);

  constructor(
    private readonly app: App,
    private readonly session: PageStorage,
  ) {
    const { server, storage } = app;
    this.#state = stateFor(server.name, session.getItem(PLACE));

    if (this.#ownConnection !== null) storage.setItem(SETS_UP_SERVER, "true");
    this.isFirstConnection = server.isUsed && storage.getItem(SETS_UP_SERVER) !== null;
  }

  /** Whether nothing ties the node to this computer yet. */
  get canChoose(): boolean {
    const { committee, newCluster, node, server } = this.app;
    if (server.shell === null || server.isUsed || node.view === null) return false;
    return isEmpty(node.view) && newCluster.unfinished === null && committee.unfinished === null;
  }

  get needsAnswer(): boolean {
    return this.canChoose && this.#state.kind !== "local";
  }

  /** Whether the connection page is about one more server, rather than about this page's own. */
  get addsServer(): boolean {
    const { router, server } = this.app;
    return router.route.name === "server" && (router.route.adds === true || !server.isUsed);
  }

  /** Whether the connection page is shown instead of Home and the setup screens. */
  get holdsConnectionPage(): boolean {
    return this.isFirstConnection || this.#state.kind === "backed_out";
  }

  get returnsToInvitation(): boolean {
    return parseRoute(this.#connection?.returnTo ?? "").name === "join";
  }

  get #connection(): Connection | null {
    return "from" in this.#state ? this.#state : null;
  }

  /** The connection that has led to this page's server. */
  get #ownConnection(): Connection | null {
    const { name } = this.app.server;
    const connection = this.#connection;
    return name !== null && connection?.to === name ? connection : null;
  }

  chooseThisComputer(): void {
    this.#setState({ kind: "local" });
  }

  askAgain(): void {
    this.#setState({ kind: "unanswered" });
  }

  /** Opens the connection page for one more server. `returnTo` opens there afterward, and `backTo` here on "Back". */
  chooseServer(returnTo: Route, backTo: Route = returnTo): void {
    const { router, server } = this.app;
    this.#setState({ kind: "connecting", from: server.name, to: null, returnTo: href(returnTo), backTo: href(backTo) });
    router.go({ name: "server", adds: true });
  }

  /** Drops an invitation that was kept for a connection which the user has abandoned. */
  forgetInvitation(): void {
    if (this.returnsToInvitation) this.askAgain();
  }

  /** Shows the connection page in place of a screen that needs the server's node. */
  resumeConnection(): void {
    const { router, server } = this.app;
    const state = this.#state;
    if (state.kind === "backed_out") {
      this.#setState({ ...state, kind: "connecting", to: null });
      router.replace({ name: "server", adds: true });
      return;
    }

    // Home and the next step are where a node opens by default, so they don't replace a screen that the user asked for.
    const returnTo = href(router.route);
    if (returnTo !== "#/" && returnTo !== "#/setup/next") {
      const connection = this.#ownConnection ?? { from: null, to: server.name, backTo: null };
      this.#setState({ ...connection, kind: "connecting", returnTo });
    }
    router.replace({ name: "server" });
  }

  /** Signs in to a new server. If that works, the app reloads the page for that server's node. */
  async connect(destination: string): Promise<void> {
    const { invitation, newServer, nodes, server } = this.app;
    // The user may have pasted an invitation and then come here without answering the question of where the node runs.
    // In that case too, return to the invitation afterwards.
    const link = server.isUsed ? undefined : INVITATION_LINK.exec(invitation)?.[0];
    const pasted = link === undefined ? null : href({ name: "join", link });
    const begun = this.#ownConnection === null ? this.#connection : null;
    const { returnTo, backTo } = begun?.returnTo ? begun : { returnTo: pasted, backTo: pasted };

    const saved = nodes.servers.find(({ name }) => name === destination);
    if (saved !== undefined) {
      this.askAgain();
      await nodes.show(saved.id, returnTo === null ? undefined : parseRoute(returnTo));
      return;
    }

    this.#setState({ kind: "connecting", from: server.name, to: destination, returnTo, backTo });
    await newServer.order({ action: "connect", destination });
  }

  /** Leaves the connection page without a new server, for the screen that led to it. */
  cancel(): void {
    const backTo = parseRoute(this.#connection?.backTo ?? "");
    this.askAgain();
    this.app.router.go(backTo);
  }

  /** Ends the first connection, and opens the screen that was meant for this server. */
  finish(): void {
    const returnTo = parseRoute(this.#ownConnection?.returnTo ?? "");
    if (this.#ownConnection !== null) this.askAgain();
    this.isFirstConnection = false;
    this.app.storage.removeItem(SETS_UP_SERVER);
    this.app.router.go(returnTo);
  }

  /** Gives up a first connection. The app removes the server, and reloads the page for the node that it showed before. */
  async backOut(): Promise<void> {
    const connection = this.#ownConnection;
    if (connection !== null) this.session.setItem(PLACE, JSON.stringify({ ...connection, kind: "backed_out" }));
    await this.app.server.order({ action: "leave" });
  }

  #setState(state: State): void {
    this.#state = state;
    this.session.setItem(PLACE, JSON.stringify(state));
  }
}

/**
 * The stored state, as far as it concerns the page of this server (`null` for this computer). An invitation that was
 * meant for one server must never open on another.
 *
 * The text needs no validation, because session storage only holds what this run of the app has written.
 */
function stateFor(server: string | null, stored: string | null): State {
  const state: State = stored === null ? { kind: "unanswered" } : (JSON.parse(stored) as State);
  if (!("from" in state)) return state;

  const isOnNewServer = state.kind === "connecting" && state.to !== null;
  return server === (isOnNewServer ? state.to : state.from) ? state : { kind: "unanswered" };
}

/** Whether the node has nothing to run. `left_out` lists the clusters that it has, but couldn't start. */
function isEmpty({ clusters, left_out: leftOut, node }: NodeView): boolean {
  const hasWork = Boolean(node.ssv_operator) || Boolean(node.clients) || Boolean(node.paid_fees?.length);
  return clusters.length + leftOut.length === 0 && !hasWork;
}
