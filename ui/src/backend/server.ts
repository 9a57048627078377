// Types for running the node on a server, which the desktop app reaches by logging in with `ssh`.

/** Why the app isn't logged in to the server. It only retries automatically after `unreachable`. */
export type ProblemKind =
  | "unreachable"
  | "signed_out"
  | "not_approved"
  | "refused"
  | "host_key_changed"
  | "no_ssh"
  | "no_hearth"
  | "old_hearth"
  | "old_app"
  | "unexpected";

/**
 * A prompt from `ssh`, such as for a password. A `notice` needs no answer.
 *
 * `has_known_origin` is true if this `ssh` puts `(user@host)` before any text that comes from the server. Otherwise,
 * the server could have written any prompt.
 */
export type Prompt = { kind: "secret" | "confirmation" | "notice"; text: string; has_known_origin: boolean };

/** The state of the SSH connection. `silent` means that the app is logged in, but the reply to a ping is late. */
export type Phase =
  | { kind: "connecting" | "connected" | "silent" }
  | { kind: "asking"; id: number; prompt: Prompt }
  | { kind: "failed"; problem: { kind: ProblemKind; details: string } };

/** A command for the SSH connection. The app reloads the UI after `leave`, and after a successful `connect`. */
export type ServerOrder =
  | { action: "connect"; destination: string }
  | { action: "answer"; prompt: number; answer: string }
  | { action: "sign_in" | "sign_out" | "leave" };

/** A file that the node has written on the server, but that hasn't been downloaded to this computer yet. */
export type Download = {
  kind: "backup" | "invitation" | "definition" | "operator_key" | "ceremony_files" | "key_copy";
  id: number;
};

/** The desktop app's SSH connection to a server. */
export interface ServerLink {
  /**
   * Reports the current phase and every change, until the returned function is called. Nothing is reported if there is
   * no server. `destination` is the server's name.
   */
  follow(onPhase: (phase: Phase, serverMessage?: string, destination?: string) => void): () => void;
  order(order: ServerOrder): Promise<unknown>;
}

/** The server of this page's node. Methods that save a file return its path, or `null` if the user chose none. */
export interface ServerShell extends ServerLink {
  /** Minutes by which the server's local time is ahead of UTC. */
  zone(): Promise<number>;
  /** Downloads a file whose path the node has reported. A folder arrives as a zip file. */
  saveCopy(path: string, folder: boolean): Promise<string | null>;
  /** Lists the files that still have to be downloaded. */
  unfinished(): Promise<Download[]>;
  finish(download: Download): Promise<string | null>;
  discard(download: Download): Promise<unknown>;
}
