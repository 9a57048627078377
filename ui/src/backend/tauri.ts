// The backend of the desktop app. Every command goes through the single Tauri command `rpc`. The app's Rust side
// handles those that start with `app_`, and forwards the rest to the node.

import { invoke } from "@tauri-apps/api/core";
import { listen } from "@tauri-apps/api/event";

import type { RehearsalCommand, RehearsalState, SafeMessage, Transaction, WalletResult } from "$api";

import { systemClock, type Clock } from "../lib/clock";
import type {
  AfterPractice,
  AppInfo,
  ManualPage,
  Backend,
  ChosenRegistration,
  CommandName,
  BackendEvent,
  ReplyTo,
  Report,
  RequestOf,
  PathChoice,
  PracticeKind,
  SeatCommand,
  SeatCommandRequest,
  Service,
  StopReason,
  SystemSettings,
} from "./backend";
import { Failure } from "./backend";
import { asUiError } from "./errors";
import type { ListedNode, NodesShell } from "./nodes";
import type { Download, Phase, ServerLink, ServerOrder, ServerShell } from "./server";
import type { AppPlan, PlanConfirmation, SharedStakeShell } from "./shared-stake";
import type { SplitKeyShell } from "./split-key";

/** Commands that the app handles itself. */
type AppCommands = {
  app_watch: { request: Record<symbol, never>; reply: unknown };
  app_start_node: { request: Record<symbol, never>; reply: unknown };
  app_stop_reason: { request: Record<symbol, never>; reply: StopReason | null };
  /** Only a request for `files` gets a list. */
  app_choose: { request: PathChoice | { what: "files" }; reply: string | string[] | null };
  app_choose_registration: {
    request: { validator: string; what: "file" | "keystore" };
    reply: ChosenRegistration | null;
  };
  app_quit: { request: Record<symbol, never>; reply: unknown };
  app_restart: { request: Record<symbol, never>; reply: unknown };
  app_start_practice: { request: PracticeKind; reply: unknown };
  app_leave_practice: { request: AfterPractice; reply: unknown };
  app_rehearsal: { request: Record<symbol, never>; reply: RehearsalState | null };
  app_rehearse: { request: RehearsalCommand; reply: unknown };
  app_starts_at_login: { request: { wanted: boolean | null }; reply: boolean };
  app_stopped_log: { request: RequestOf<"logs">; reply: ReplyTo<"logs"> };
  app_collect_report: { request: Record<symbol, never>; reply: Report };
  app_save_report: { request: { path: string }; reply: unknown };
  app_open_page: { request: { url: string }; reply: unknown };
  app_open_manual: { request: ManualPage; reply: unknown };
  app_always_on: { request: { wanted: boolean | null }; reply: Service };
  app_show_file: { request: { path: string }; reply: unknown };
  app_open_settings: { request: { settings: SystemSettings }; reply: unknown };
  app_sign_in_browser: { request: Transaction; reply: WalletResult };
  app_sign_message: { request: SafeMessage; reply: { signature: string | null } };
  app_shared_plan: { request: { cluster: string }; reply: AppPlan | null };
  app_confirm_plan: { request: PlanConfirmation; reply: AppPlan };
  app_seat_command: { request: SeatCommandRequest; reply: SeatCommand };
  app_cancel_signing: { request: Record<symbol, never>; reply: unknown };
  app_save_transaction: { request: { transaction: Transaction; form: "safe" | "plain" }; reply: string | null };
  app_nodes: { request: Record<symbol, never>; reply: unknown };
  app_show_node: { request: { id: number; to: string | null }; reply: unknown };
  app_server: { request: ServerOrder | { action: "show" }; reply: unknown };
  app_new_server: { request: ServerOrder | { action: "show" }; reply: unknown };
  app_save_copy: { request: { path: string; folder: boolean }; reply: string | null };
  app_server_zone: { request: Record<symbol, never>; reply: number };
  app_unfinished_downloads: { request: Record<symbol, never>; reply: Download[] };
  app_finish_download: { request: Download; reply: string | null };
  app_discard_download: { request: Download; reply: unknown };
  app_save_text: { request: { name: string; text: string }; reply: string | null };
};

let cachedInfo: Promise<AppInfo & { node: number }> | undefined;

/**
 * Returns the app's info, which is fetched once per page load. `node` identifies the node that this page belongs to.
 * It's sent with every command, so that the app can refuse the page's commands after switching to another node.
 */
function info(): Promise<AppInfo & { node: number }> {
  cachedInfo ??= invoke("rpc", { command: "app_info", request: {} });
  return cachedInfo;
}

async function rpc<T>(command: string, request: unknown): Promise<T> {
  try {
    const { node } = await info();
    return await invoke<T>("rpc", { command, request, node });
  } catch (thrown) {
    throw new Failure(asUiError(thrown));
  }
}

/** Sends a command that the app handles itself. */
function app<C extends keyof AppCommands>(
  command: C,
  request: AppCommands[C]["request"] = {},
): Promise<AppCommands[C]["reply"]> {
  return rpc(command, request);
}

/** How far the server's clock is ahead of this computer's. Zero for a local node. */
let clockOffsetMs = 0;

/** The clock of the computer that runs the node, which the timestamps in the node's status view refer to. */
export const nodeClock: Clock = { ...systemClock, now: () => systemClock.now() + clockOffsetMs };

type LinkEvent = { phase: Phase; server_message: string; clock_offset_ms: number; destination: string };

/** The connection to this page's own server, or to the one that the user is adding. */
function serverLink(command: "app_server" | "app_new_server"): ServerLink {
  const isOwn = command === "app_server";
  return {
    follow(onPhase) {
      const listening = info().then(({ node }) =>
        listen<LinkEvent>(isOwn ? `server/${node}` : "new-server", ({ payload }) => {
          if (isOwn) clockOffsetMs = payload.clock_offset_ms;
          onPhase(payload.phase, payload.server_message, payload.destination);
        }),
      );

      // Request the current phase only once the listener is registered.
      void listening.then(() => app(command, { action: "show" }));
      return () => {
        void listening.then((stop) => {
          stop();
        });
      };
    },
    order: (order) => app(command, order),
  };
}

const server: ServerShell = {
  ...serverLink("app_server"),
  zone: () => app("app_server_zone"),
  saveCopy: (path, folder) => app("app_save_copy", { path, folder }),
  unfinished: () => app("app_unfinished_downloads"),
  finish: (download) => app("app_finish_download", download),
  discard: (download) => app("app_discard_download", download),
};

const nodes: NodesShell = {
  follow(onList) {
    const listening = listen<ListedNode[]>("nodes", ({ payload }) => {
      onList(payload);
    });

    // Request the list only once the listener is registered. If that fails, the next change brings it.
    listening.then(() => app("app_nodes")).catch(() => null);
    return () => {
      void listening.then((stop) => {
        stop();
      });
    };
  },
  show: (id, to) => app("app_show_node", { id, to }),
};

const shared: SharedStakeShell = {
  sign: (message) => app("app_sign_message", message),
  plan: (cluster) => app("app_shared_plan", { cluster }),
  confirm: (confirmation) => app("app_confirm_plan", confirmation),
};

const splitKey: SplitKeyShell = {
  choose: () => rpc("app_split_key", { action: "choose" }),
  run: (cluster, validators, step) => rpc("app_split_key", { action: "run", cluster, validators, step }),
  progress: () => rpc("app_split_key", { action: "progress" }),
  stop: () => rpc("app_split_key", { action: "stop" }),
};

/** Backend through the desktop app, which has the connection to the node. */
export class TauriBackend implements Backend {
  #onEvent: ((event: BackendEvent) => void) | null = null;

  readonly app = {
    info,
    nodes,
    server,
    newServer: serverLink("app_new_server"),
    shared,
    splitKey,
    startNode: async () => {
      await app("app_start_node");
    },
    stopReason: () => app("app_stop_reason"),
    choose: async (choice: PathChoice) => {
      const chosen = await app("app_choose", choice);
      return Array.isArray(chosen) ? null : chosen;
    },
    chooseFiles: async () => {
      const chosen = await app("app_choose", { what: "files" });
      return Array.isArray(chosen) ? chosen : null;
    },
    chooseRegistration: (validator: string, what: "file" | "keystore") =>
      app("app_choose_registration", { validator, what }),
    startsAtLogin: (wanted: boolean | null) => app("app_starts_at_login", { wanted }),
    stoppedLog: (request: RequestOf<"logs">) => app("app_stopped_log", request),
    collectReport: () => app("app_collect_report"),
    saveReport: async (path: string) => {
      await app("app_save_report", { path });
    },
    openPage: async (url: string) => {
      await app("app_open_page", { url });
    },
    openManual: async (page: ManualPage) => {
      await app("app_open_manual", page);
    },
    alwaysOn: (wanted: boolean | null) => app("app_always_on", { wanted }),
    showFile: async (path: string) => {
      await app("app_show_file", { path });
    },
    seatCommand: (request: SeatCommandRequest) => app("app_seat_command", request),
    openSettings: async (settings: SystemSettings) => {
      await app("app_open_settings", { settings });
    },
    startPractice: async (kind: PracticeKind) => {
      await app("app_start_practice", kind);
    },
    leavePractice: async (next: AfterPractice) => {
      await app("app_leave_practice", next);
    },
    rehearsal: () => app("app_rehearsal"),
    rehearse: async (command: RehearsalCommand) => {
      await app("app_rehearse", command);
    },
    onGo: (go: (to: string) => void) => {
      const listening = listen<string>("go", ({ payload }) => {
        go(payload);
      });
      return () => {
        void listening.then((stop) => {
          stop();
        });
      };
    },
    quit: async () => {
      await app("app_quit");
    },
    restart: async () => {
      await app("app_restart");
    },
  };

  call<C extends CommandName>(command: C, request: RequestOf<C>): Promise<ReplyTo<C>> {
    return rpc(command, request);
  }

  signInBrowser(transaction: Transaction): Promise<WalletResult> {
    return app("app_sign_in_browser", transaction);
  }

  async cancelSigning(): Promise<void> {
    await app("app_cancel_signing");
  }

  saveTransaction(transaction: Transaction, form: "safe" | "plain"): Promise<string | null> {
    return app("app_save_transaction", { transaction, form });
  }

  saveText(name: string, text: string): Promise<string | null> {
    return app("app_save_text", { name, text });
  }

  follow(onEvent: (event: BackendEvent) => void): () => void {
    this.#onEvent = onEvent;
    let isStopped = false;
    const listening = info().then(({ node }) =>
      listen<BackendEvent>(`node/${node}`, ({ payload }) => {
        if (!isStopped) onEvent(payload);
      }),
    );

    // Request the snapshot only once the listener is registered, because an earlier one would be lost.
    listening.then(
      () => {
        this.resync();
      },
      (thrown: unknown) => {
        onEvent({ kind: "lost", error: asUiError(thrown) });
      },
    );
    return () => {
      isStopped = true;
      this.#onEvent = null;
      void listening.then((stop) => {
        stop();
      });
    };
  }

  resync(): void {
    app("app_watch").catch((thrown: unknown) => {
      this.#onEvent?.({ kind: "lost", error: asUiError(thrown) });
    });
  }
}
