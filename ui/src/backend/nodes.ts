// Types for the desktop app's list of the user's nodes: the one on this computer, and those on saved servers.

/**
 * How a node is doing, as judged by the desktop app.
 *
 * - `unused`: it has nothing to run.
 * - `stopped`: it's the node on this computer, was stopped on purpose, and its keys may have moved to a server.
 * - `setup`: it, or its first cluster, is still being set up.
 * - `down`: its computer can be reached, but the node doesn't respond.
 */
export type NodeState =
  | "unused"
  | "stopped"
  | "healthy"
  | "setup"
  | "working"
  | "connecting"
  | "degraded"
  | "needs_you"
  | "unknown"
  | "signed_out"
  | "unreachable"
  | "down"
  | "not_signing";

/** One of the user's nodes. It contains no text that a node has written. */
export type NodeEntry = {
  /** Identifies the node until the app quits. */
  id: number;
  /** The server's SSH destination, or "This computer". */
  name: string;
  kind: "local" | "server";
  /** Whether this page belongs to the node. */
  isShown: boolean;
  state: NodeState;
  /** Whether the node is known to have no cluster, no seat in a plan and no other work. */
  isEmpty: boolean;
  /** Whether the node's setup, or the login to its server, can't continue without the user. */
  isWaiting: boolean;
};

/** A node as the desktop app reports it. `server` is `null` for the node on this computer. */
export type ListedNode = {
  id: number;
  server: string | null;
  is_shown: boolean;
  state: NodeState;
  is_empty: boolean;
  is_waiting: boolean;
};

/** The desktop app's list of nodes. */
export interface NodesShell {
  /** Reports the list and every change, until the returned function is called. */
  follow(onList: (list: ListedNode[]) => void): () => void;
  /** Reloads the UI for a node, at the route `to`, such as `/alerts`. For `null`, it opens where its setup stands. */
  show(id: number, to: string | null): Promise<unknown>;
}
