import { createContext } from "svelte";
import { SvelteSet } from "svelte/reactivity";

import type { Backend, PracticeKind } from "../backend/backend";
import type { Clock } from "../lib/clock";
import { t } from "../lib/messages";
import { parseRoute } from "../lib/router";
import { CommitteeModel } from "./committee.svelte";
import { Custody } from "./custody.svelte";
import { FormingModel } from "./forming.svelte";
import { Frame } from "./frame.svelte";
import { NodeModel } from "./node.svelte";
import { NodePlace } from "./node-place.svelte";
import { Nodes } from "./nodes.svelte";
import { OwnComputers } from "./own-computers.svelte";
import { Preferences } from "./preferences.svelte";
import { Rehearsal } from "./rehearsal.svelte";
import { Router } from "./router.svelte";
import { SavedBackups } from "./saved-backups.svelte";
import { ServerModel } from "./server.svelte";
import { ServerLogin } from "./server-login.svelte";
import { practiceStorage, serverStorage, type PageStorage } from "./storage";
import { Toasts } from "./toasts.svelte";
import { Validators } from "./validators.svelte";
import { verdictOn, type Verdict } from "./verdict";
import { tasksIn } from "./verdict/tasks";
import { WithdrawalOwners } from "./withdrawal-owner.svelte";

/** The state that all screens share. Components get it by calling `useApp()`. */
export class App {
  readonly node: NodeModel;
  /** All of the user's nodes, including the one that this page belongs to. */
  readonly nodes: Nodes;
  readonly router: Router;
  readonly server: ServerModel;
  /** The first sign-in to one more server. */
  readonly newServer: ServerLogin;
  /** The user's choice of where the node runs: on this computer or on a server. */
  readonly place: NodePlace;
  readonly preferences: Preferences;
  readonly toasts: Toasts;
  /** The cluster that's being set up or changed, if any. */
  readonly newCluster: FormingModel;
  /** Which seats are the user's own computers. */
  readonly ownComputers: OwnComputers;
  /** Whether each cluster's withdrawal address is the user's. */
  readonly withdrawalOwners: WithdrawalOwners;
  /** The SSV committee that this node has planned or joined, if any. */
  readonly committee: CommitteeModel;
  readonly validators: Validators;
  /** The state of the key shares and their backups. */
  readonly custody: Custody;
  readonly savedBackups: SavedBackups;
  /** Choices from the setup forms, to preview in the ring of seats. */
  readonly frame = new Frame();
  /** The ids of clusters that were seen waiting for their first duty while the app was open. */
  readonly waitingForDuty = new SvelteSet<string>();
  /** The simulated wallet and operators of a practice run. */
  readonly rehearsal: Rehearsal;
  /** Where this node's form drafts and answers are stored. In a practice run, this is only in memory. */
  readonly storage: PageStorage;
  /** Where facts about the user are stored that apply to all nodes, such as preferences and saved backups. */
  readonly commonStorage: PageStorage;
  /**
   * The invitation that the user has pasted. Anyone who has it can take the seat, so it isn't persisted, except by
   * `place` while the app connects to a server.
   */
  invitation = "";
  /** The app-wide dialog that's open, if any. */
  dialog = $state.raw<"palette" | "restart" | "stop" | "awake" | "disclosure" | "leave" | null>(null);

  /** Everything that the user should know or do. This is empty while the node's status is out of date. */
  readonly #tasks = $derived.by(() => {
    const { view, stale, minuteMs: nowMs } = this.node;
    if (view === null || stale) return [];
    return tasksIn({
      view,
      nowMs,
      keys: this.custody.keys,
      validators: this.validators.all,
      forming: this.newCluster.unfinished,
      ownerOf: (cluster) => this.withdrawalOwners.of(cluster),
      ownSeatsOf: (cluster) => this.ownComputers.seats.inCluster(cluster),
      nodeOf: (cluster, seat) => this.nodes.on(this.ownComputers.seats.nodeIn(cluster.id, seat)),
    });
  });

  constructor(
    readonly backend: Backend,
    readonly clock: Clock,
    readonly window: Window,
    /** The practice run that's shown instead of the real node, if any. */
    readonly practice: PracticeKind | null,
    serverName: string | null,
  ) {
    this.server = new ServerModel(practice === null ? (backend.app?.server ?? null) : null, serverName);
    this.newServer = new ServerLogin(practice === null ? (backend.app?.newServer ?? null) : null);
    this.commonStorage = practice === null ? window.localStorage : practiceStorage(window.localStorage);
    this.storage = serverName === null ? this.commonStorage : serverStorage(this.commonStorage, serverName);
    this.node = new NodeModel(backend, clock, () => this.server.isAway);
    this.nodes = new Nodes(this, practice === null ? (backend.app?.nodes ?? null) : null);
    this.router = new Router(window);
    this.preferences = new Preferences(this.commonStorage);
    this.toasts = new Toasts(clock);
    this.rehearsal = new Rehearsal(backend, this.toasts);
    this.newCluster = new FormingModel(backend, clock);
    this.ownComputers = new OwnComputers(this, serverName);
    this.withdrawalOwners = new WithdrawalOwners(this.storage, this.ownComputers.seats);
    this.committee = new CommitteeModel(backend);
    this.validators = new Validators(backend);
    this.custody = new Custody(backend);
    this.savedBackups = new SavedBackups(this.commonStorage, serverName);
    this.place = new NodePlace(this, practice === null ? window.sessionStorage : this.storage);
  }

  /**
   * Returns the health and tasks of a cluster, or of all clusters for `null`. Screens use this instead of judging
   * health themselves.
   */
  verdict(cluster: string | null): Verdict {
    return verdictOn(this.node.stale ? null : this.node.view, this.#tasks, cluster);
  }

  /**
   * Starts following user activity, the desktop app, the server, the node and the URL. Returns a function that stops.
   */
  follow(): () => void {
    const { app } = this.backend;

    // The node model redraws less often while the user is idle, so tell it about any activity.
    const activityListeners = new AbortController();
    for (const eventType of ["pointermove", "pointerdown", "keydown", "wheel", "focus"]) {
      this.window.addEventListener(
        eventType,
        () => {
          this.node.touch();
        },
        { passive: true, signal: activityListeners.signal },
      );
    }

    const stops = [
      () => {
        activityListeners.abort();
      },
      // Listen for navigation before following the node, because that tells the app that this page is ready.
      ...(app === null
        ? []
        : [
            app.onGo((to) => {
              this.go(to);
            }),
          ]),
      this.nodes.follow(),
      this.server.follow(),
      this.newServer.follow(),
      this.node.follow(),
      this.router.follow(),
    ];
    return () => {
      for (const stop of stops) stop();
    };
  }

  /** Whether this is the demo: a practice run with a ready-made cluster. */
  get demo(): boolean {
    return this.practice === "demo";
  }

  /** Handles a navigation request from the desktop app. `to` is a route, or the name of a dialog. */
  go(to: string): void {
    this.dialog = to === "stop" || to === "leave" ? to : null;
    if (this.dialog === null) this.router.go(parseRoute(to));
  }

  /**
   * Copies `text` to the clipboard, and shows `note` as a toast, or an error if copying fails. Returns what it showed.
   */
  async copy(text: string, note: string): Promise<string> {
    let shown = note;
    try {
      await navigator.clipboard.writeText(text);
    } catch {
      shown = t("copy.failed");
    }
    this.toasts.show(shown);
    return shown;
  }
}

export const [useApp, provideApp] = createContext<App>();
