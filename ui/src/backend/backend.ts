// The interfaces through which the UI reaches everything outside its web page. `Backend` is the connection to a node,
// and `AppShell` is what the desktop app adds, such as file dialogs. They are implemented in `tauri.ts` (the desktop
// app), `websocket.ts` (a browser during development) and `fake/` (tests).

import type { Commands, RehearsalCommand, RehearsalState, Transaction, UiError, ViewEvent, WalletResult } from "$api";

import type { NodesShell } from "./nodes";
import type { ServerLink, ServerShell } from "./server";
import type { SharedStakeShell } from "./shared-stake";
import type { SplitKeyShell } from "./split-key";

export type CommandName = keyof Commands;
export type RequestOf<C extends CommandName> = Commands[C]["request"];
export type ReplyTo<C extends CommandName> = Commands[C]["reply"];

/** A change in the connection, or a snapshot or update of the node's status view. */
export type BackendEvent =
  { kind: "connected" } | { kind: "event"; event: ViewEvent } | { kind: "lost"; error: UiError };

/**
 * The kind of practice run, in which real nodes run on a simulated chain. In a `rehearsal`, the user sets up the
 * cluster. In the `demo`, it's already running.
 */
export type PracticeKind = "rehearsal" | "demo";

/**
 * The page to open after a practice run. `waiting_route` is a page of the real node that was requested during the run.
 */
export type AfterPractice = "home" | "waiting_route" | "start";

/** Facts about the desktop app. */
export type AppInfo = {
  /** Version of the app. */
  version: string;
  /** Command that downloads and installs this version on a server; `null` if the build names no repository. */
  server_install_command: string | null;
  /** Path of the node's log, if known. */
  log: string | null;
  /** The practice run that the app is showing instead of the real node, if any. */
  practice: PracticeKind | null;
  /** Name of the server that runs the node; `null` if this computer does. */
  server: string | null;
};

/** What a native file dialog asks for: an existing file or folder, or a new file with a suggested name. */
export type PathChoice = { what: "file" } | { what: "folder" } | { what: "new_file"; name: string };

/** A diagnostics report, in which secrets and addresses are replaced by placeholders. */
export type Report = { files: { name: string; text: string }[] };

/**
 * Why the app must not start the node automatically. Either the user stopped it (`owner`), its key shares were exported
 * to another client (`export`), or a server may have them (`server`).
 */
export type StopReason = "owner" | "export" | "server";

/** Whether a system service starts the node at boot. `missing` means that there is no such service. */
export type Service = "on" | "off" | "missing";

/** The page of the OS settings where a failed check can be fixed. `memory` opens the system's process monitor. */
export type SystemSettings = "clock" | "memory" | "power" | "sleep" | "storage";

/** The pages of the manual that the app links to. */
export type ManualPage = "index" | "servers";

/** A seat's link as the node reports it, and the beacon node URL that the user has typed for that computer. */
export type SeatCommandRequest = { link: string; seat: number; beacon_node: string | null };

/** The command with which a computer takes a seat, and the link in it. Both are the app's own encoding. */
export type SeatCommand = { link: string; command: string };

/** A registration file that the app has read. Its summary is what the user compares with the deposit tool's output. */
export type ChosenRegistration =
  | { kind: "needs_keystore" }
  | {
      kind: "checked";
      summary: { sha256: string; validator: string; key: string; network: string; sweep_threshold: string };
    };

/** The features that the desktop app provides itself, rather than the node. */
export interface AppShell {
  readonly nodes: NodesShell;
  readonly server: ServerShell;
  /** The first sign-in to one more server. */
  readonly newServer: ServerLink;
  readonly shared: SharedStakeShell;
  readonly splitKey: SplitKeyShell;
  info(): Promise<AppInfo>;
  startNode(): Promise<void>;
  /** Returns why only the user may start the node, or `null` if the app may start it automatically. */
  stopReason(): Promise<StopReason | null>;
  quit(): Promise<void>;
  /** Restarts the app, for example after an update. The node keeps running. */
  restart(): Promise<void>;
  /** Opens a file dialog; `null` if no path was chosen. */
  choose(choice: PathChoice): Promise<string | null>;
  /** Opens a dialog for one or more existing files; `null` if none was chosen. */
  chooseFiles(): Promise<string[] | null>;
  /**
   * Opens a dialog for a validator's registration file, or for the keystore of the last one; `null` if none was chosen.
   * The app checks them, and adds the registration to later requests of the kind "register_key".
   */
  chooseRegistration(validator: string, what: "file" | "keystore"): Promise<ChosenRegistration | null>;
  /** Starts a practice run. The app then reloads the UI, because each page load is tied to one node. */
  startPractice(kind: PracticeKind): Promise<void>;
  /** Deletes the practice run. The app then reloads the UI. */
  leavePractice(next: AfterPractice): Promise<void>;
  /** Returns the simulated wallet and operators of a practice run, or `null` in the demo. */
  rehearsal(): Promise<RehearsalState | null>;
  /** Triggers a simulated event in a practice run. The demo only supports stopping and starting operators. */
  rehearse(command: RehearsalCommand): Promise<void>;
  /** Calls `go` whenever the tray, a link or a notification requests a page. Returns a function that unsubscribes. */
  onGo(go: (to: string) => void): () => void;
  /** Sets whether the app and its node start at login, and returns the setting. Pass `null` to only read it. */
  startsAtLogin(wanted: boolean | null): Promise<boolean>;
  /** Reads lines from the log file while the node isn't running. */
  stoppedLog(request: RequestOf<"logs">): Promise<ReplyTo<"logs">>;
  /** Collects a diagnostics report, even if the node isn't running. The report stays on this computer. */
  collectReport(): Promise<Report>;
  /** Saves the collected report as a new file. */
  saveReport(path: string): Promise<void>;
  /** Opens a web page in the system's browser: a launchpad, a guide, or a page of the chosen explorer. */
  openPage(url: string): Promise<void>;
  /** Opens a page of the installed manual in the system's browser. */
  openManual(page: ManualPage): Promise<void>;
  /**
   * Turns the system service on or off, which requires an administrator's approval, and returns its state. Pass `null`
   * to only read the state.
   */
  alwaysOn(wanted: boolean | null): Promise<Service>;
  /** Shows a file or folder in the file manager. The path must be one that the node has reported. */
  showFile(path: string): Promise<void>;
  /** Parses an invitation, and builds the command for one of the user's own computers. Throws if it's invalid. */
  seatCommand(request: SeatCommandRequest): Promise<SeatCommand>;
  /** Opens a page of the OS settings. */
  openSettings(settings: SystemSettings): Promise<void>;
}

/** Connection to a node. */
export interface Backend {
  /** Sends a command to the node. Throws a {@link Failure}. */
  call<C extends CommandName>(command: C, request: RequestOf<C>): Promise<ReplyTo<C>>;
  /** Subscribes to events, and returns a function that unsubscribes. The first view event is a snapshot. */
  follow(onEvent: (event: BackendEvent) => void): () => void;
  /** Requests a snapshot after a missed update. */
  resync(): void;
  /**
   * Opens a one-time page in the system's browser, where the user's wallet signs the transaction, and waits for the
   * result. If this throws, no wallet has received the transaction. In a practice run, the simulated wallet pays
   * instead.
   */
  signInBrowser(transaction: Transaction): Promise<WalletResult>;
  /** Ends the wallet page early, which makes {@link signInBrowser} return its result. */
  cancelSigning(): Promise<void>;
  /**
   * Saves a transaction as a new file, for Safe's Transaction Builder or as plain JSON. Returns the path, or `null` if
   * the user chose none.
   */
  saveTransaction(transaction: Transaction, form: "safe" | "plain"): Promise<string | null>;
  /** Saves a text as a new file with a proposed name. Returns the path; `null` if none was chosen. */
  saveText(name: string, text: string): Promise<string | null>;
  /** The desktop app's own features, or `null` in a plain browser. */
  readonly app: AppShell | null;
}

/** An exception that carries a `UiError`: what happened, the effect on the stake, what to do, and details. */
export class Failure extends Error {
  constructor(readonly error: UiError) {
    super(error.message);
    this.name = "Failure";
  }
}
