import {
  HEARTBEAT_MS,
  type AlertsRequest,
  type AlertsReply,
  type ClusterReply,
  type ClusterRequest,
  type DutiesRequest,
  type DutiesReply,
  type ExplainDutyReply,
  type ExplainDutyRequest,
  type HistoryReply,
  type HistoryRequest,
  type NodeView,
  type ChangeDisplayRequest,
  type ChangeSettingsRequest,
  type DisplaySettings,
  type SettingsReply,
  type SetupStepKind,
  type StopRequest,
  type StopReply,
  type FormedCluster,
  type NewClusterReply,
  type SetCauseRequest,
  type Transaction,
  type WalletResult,
} from "$api";

import type { Clock } from "../../lib/clock";
import { markOf } from "../../model/chain";
import { has } from "../../model/features";
import type { AppShell, Backend, CommandName, BackendEvent, ReplyTo, RequestOf, Service } from "../backend";
import { Failure } from "../backend";
import { ownError } from "../errors";
import { difference } from "./difference";
import { guided } from "./guide";
import { history, withEarlierDays } from "./history";
import { ACTS, type Act } from "./scenarios";
import { fakeNodes } from "./nodes";
import { fakeSeatCommand } from "./own-computers";
import { fakeNewServer, fakeServer } from "./server";
import { withOutage } from "./server-outage";
import { FakeCharters, monthlyReport } from "./charter";
import { allowContact, announceAbsence, drill, restart } from "./absences";
import { FakeChannels } from "./channels";
import { find, searchHome } from "./checks";
import { changeClients, clientLog, suggest } from "./clients";
import { FakeCommittee, planSeats, TERMS } from "./committee";
import { controller, unusedExecution } from "./controller";
import { announce, confirm, depositFiles } from "./deposits";
import { FakeDisclosure } from "./disclosure";
import { describe, judged, whatIf } from "./diversity";
import { FakeExits } from "./exits";
import { explain } from "./explain";
import { proposeFeeRecipient, withdrawProposal } from "./fee-recipient";
import { CODE, FakeForming, OPERATORS_SEE, RELAY_LEARNS } from "./forming";
import { FakeKeys } from "./keys";
import { logs, REPORT } from "./logs";
import { FakeWatchList, performance } from "./performance";
import { FakeReadiness } from "./readiness";
import type { FakeSharedStake } from "./shared-stake";
import { FakeSigningHistory } from "./slashing";
import { changeSplits, fakeSplitKey, planSplits } from "./splits";
import { FakeSsv } from "./ssv";
import { searchDirectory } from "./ssv-directory";
import { askOperator } from "./ssv-operator";
import { openKeystores, PLACES } from "./keystores";
import { FakeOldClient } from "./old-client";
import { fakePractice } from "./practice";
import { chosenRegistration, FakeStake, FakeWallet } from "./stake";
import { trends } from "./trends";
import { decide } from "./updates";
import { beacon, CLUSTER_WORDS, facts, friends, pubkeyOf, type FakeCluster, type World } from "./world";

type Handlers = { [C in CommandName]: (request: RequestOf<C>) => ReplyTo<C> };

const guideIn = ({ node }: NodeView): string => JSON.stringify([node.setup, node.tasks]);

/** Node that plays a scenario. */
export class FakeBackend implements Backend {
  readonly app: AppShell;
  #onEvent: ((event: BackendEvent) => void) | null = null;
  #sent: NodeView | null = null;
  readonly #histories = new Map<string, FakeSigningHistory>();
  readonly #keys = new Map<string, FakeKeys>();
  readonly #charters = new Map<string, FakeCharters>();
  readonly #disclosures = new Map<string, FakeDisclosure>();
  readonly #channels: FakeChannels;
  readonly #forming: FakeForming;
  readonly #committee: FakeCommittee;
  readonly #exits: FakeExits;
  readonly #ssv: FakeSsv;
  readonly #oldClient = new FakeOldClient();
  readonly #stake: FakeStake;
  readonly #readiness: FakeReadiness;
  readonly #wallet: FakeWallet;
  readonly #watched = new FakeWatchList();
  readonly #asked = new Map<CommandName, number>();
  readonly #skipped = new Set<SetupStepKind>();
  /** Whether the scenario begins on a computer that starts the node and sends alerts. */
  readonly #isPrepared: boolean;
  #consolidation: string | null = null;
  #atLogin = false;
  #service: Service = "off";
  /** Whether the node waits for a good time to restart. */
  #restarts = false;
  #go: ((to: string) => void) | null = null;

  constructor(
    readonly world: World,
    readonly clock: Clock,
  ) {
    this.#channels = new FakeChannels(world.telling, () => this.clock.now());
    this.#isPrepared = world.clusters.length + world.leftOut.length > 0 || world.ssvOperator !== null;
    this.#exits = new FakeExits(clock);
    this.#stake = new FakeStake(world, clock, () => {
      this.#publish();
    });
    this.#committee = new FakeCommittee(world, clock);
    this.#readiness = new FakeReadiness(world);
    this.#wallet = new FakeWallet(clock);
    this.#ssv = new FakeSsv(
      () => this.clock.now(),
      () => this.world.settings.execution_client !== null,
      this.#oldClient,
      world.ssv,
    );
    this.#forming = new FakeForming(
      () => this.clock.now(),
      (isSplit) => this.#form(isSplit),
      world.forming,
    );
    this.app = {
      info: () =>
        Promise.resolve({
          version: this.world.appVersion,
          server_install_command: this.world.serverInstallCommand,
          log: "/home/sam/.local/state/hearth/hearth.log",
          practice: this.world.practice,
          server: this.world.server,
        }),
      nodes: fakeNodes(world),
      newServer: fakeNewServer(world),
      server: world.losesServer
        ? withOutage(fakeServer(world), clock, (state) => {
            this.act(state);
          })
        : fakeServer(world),
      shared: {
        sign: () => this.#shared(null).sign(),
        plan: (cluster) => this.#find(cluster)?.shared?.plan() ?? Promise.resolve(null),
        confirm: (pasted) => this.#shared(pasted.cluster).confirm(pasted),
      },
      splitKey: fakeSplitKey(
        (cluster) => this.#known(cluster),
        clock,
        () => {
          this.#publish();
        },
      ),
      startNode: () => {
        this.act("return");
        return Promise.resolve();
      },
      stopReason: () => Promise.resolve(this.world.stopReason),
      quit: () => Promise.resolve(),
      restart: () => Promise.resolve(),
      choose: (wanted) => Promise.resolve(`/home/sam/${wanted.what === "new_file" ? wanted.name : "chosen"}`),
      chooseFiles: () => Promise.resolve(["/home/sam/validator_keys/keystore-m_0.json"]),
      chooseRegistration: (validator, what) => Promise.resolve(chosenRegistration(validator, what)),
      ...fakePractice(
        world,
        clock,
        () => this.#forming.show().forming,
        () => {
          this.#publish();
        },
      ),
      onGo: (go) => {
        this.#go = go;
        return () => {
          this.#go = null;
        };
      },
      stoppedLog: (request) => Promise.resolve(logs(request, this.clock.now())),
      collectReport: () => Promise.resolve(REPORT),
      saveReport: () => Promise.resolve(),
      openPage: () => Promise.resolve(),
      openManual: () => Promise.resolve(),
      showFile: () => Promise.resolve(),
      seatCommand: fakeSeatCommand,
      openSettings: () => Promise.resolve(),
      startsAtLogin: (wanted) => {
        this.#atLogin = wanted ?? this.#atLogin;
        return Promise.resolve(this.#atLogin);
      },
      alwaysOn: (wanted) => {
        if (wanted !== null) this.#service = wanted ? "on" : "off";
        return Promise.resolve(this.#service);
      },
    };
  }

  readonly #handlers: Handlers = {
    status: () => this.#view(),
    duties: (request) => this.#duties(request),
    explain_duty: (request) => this.#explain(request),
    history: (request) => this.#history(request),
    trends: ({ cluster, validators }) => trends(this.#known(cluster), validators, this.clock.now()),
    performance: ({ cluster }) => performance(this.#find(cluster), this.clock.now()),
    watch: (request) => this.#watched.change(request, this.clock.now()),
    charter: ({ cluster }) => this.#charter(cluster).show(),
    change_charter: ({ cluster, change }) => this.#charter(cluster).change(change),
    monthly_report: (request) => monthlyReport(this.#find(request.cluster), request, this.clock.now()),
    cluster: (request) => this.#cluster(request),
    diversity: ({ cluster, what_if }) => judged(this.#known(cluster), what_if, this.world.duties(this.clock.now())),
    what_if: (request) => whatIf(this.#known(request.cluster), request, this.world.duties(this.clock.now())),
    describe_operator: (request) => {
      describe(this.#known(request.cluster), request);
      this.#publish();
      return {};
    },
    alerts: (request) => this.#alerts(request),
    logs: (request) => logs(request, this.clock.now()),
    checks: () => ({ checks: this.world.view(this.clock.now()).checks }),
    find_beacons: ({ urls }) => find(urls, this.world.beaconHere),
    search_home: ({ checked }) => searchHome(checked, this.world.beaconAtHome),
    suggest_clients: (options) => suggest(this.world, options),
    change_clients: (request) => {
      const reply = changeClients(this.world, request);
      this.#publish();
      return reply;
    },
    client_log: ({ layer, lines }) => ({ lines: clientLog(layer).slice(-lines) }),
    settings: () => this.#settings(),
    change_settings: (request) => this.#change(request),
    // Only the command line uses these two.
    config: () => ({ settings: [], running: true, problems: [] }),
    change_config: () => {
      throw new Failure(refused);
    },
    update: ({ choice }) => {
      this.world.updates = decide(this.world.updates, choice, this.clock.now());
      this.#publish();
      return this.world.updates;
    },
    progress: () => ({ percent: 40 }),
    skip_step: ({ step, skipped }) => {
      if (skipped) this.#skipped.add(step);
      else this.#skipped.delete(step);
      return {};
    },
    plan_consolidation: ({ validator }) => {
      this.#consolidation = validator;
      return {};
    },
    readiness: () => this.#readiness.show(),
    choose_izar: (request) => this.#readiness.choose(request),
    plan_splits: ({ cluster }) => planSplits(this.#known(cluster)),
    change_splits: (request) => {
      const reply = changeSplits(this.#known(request.cluster), request);
      this.#publish();
      return reply;
    },
    upload_split: () => ({ wanted: null }),
    display: () => this.world.display,
    change_display: (request) => this.#changeDisplay(request),
    disclosure: ({ cluster }) => this.#disclosure(cluster).show(),
    disclose: ({ cluster, changes, abstains }) => {
      const reply = this.#disclosure(cluster).change(changes, abstains);
      this.#publish();
      return reply;
    },
    channels: () => this.#channels.show(),
    set_channel: ({ id, target, least }) => this.#channels.set(id, target, least),
    set_quiet_hours: ({ hours }) => this.#channels.change({ quiet: hours }),
    set_digest: ({ on }) => this.#channels.change({ digest: on }),
    set_heartbeat: ({ url }) => this.#channels.setHeartbeat(url),
    mute_kind: ({ kind, muted }) => {
      const reply = this.#channels.mute(kind, muted);
      this.#publish();
      return reply;
    },
    snooze: (request) => {
      this.world.snooze(request);
      this.#publish();
      return this.#alerts({ past: 0 });
    },
    set_cause: (request) => this.#setCause(request),
    remove_channel: ({ id }) => this.#channels.remove(id),
    test_channel: ({ id }) => this.#channels.test(id),
    keys: (request) => ({
      ...this.#keysOf(request.cluster).show(),
      ...(this.world.ssvOperator === null ? {} : { operator_key: { ...this.world.operatorKey } }),
    }),
    back_up: (request) => this.#keysOf(request.cluster).backUp(request),
    practise_restore: (request) => this.#keysOf(request.cluster).testBackup(request),
    confirm_client: ({ cluster }) => this.#keysOf(cluster).confirmClient(),
    confirm_lost_share: ({ cluster }) => this.#keysOf(cluster).confirmLost(),
    destroy_old_shares: ({ cluster }) => this.#keysOf(cluster).destroyOld(),
    bring_back: ({ path }) => this.#addCluster(path),
    move_in: ({ path }) => this.#addCluster(path),
    deposit: ({ cluster }) => depositFiles(this.#cluster({ cluster }), this.world.hasLido),
    announce_deposit: (request) => {
      const cluster = this.#find(request.cluster);
      if (cluster !== undefined) announce(cluster, request, this.clock.now());
      this.#publish();
      return {};
    },
    confirm_operator: (request) => {
      const cluster = this.#find(request.cluster);
      if (cluster !== undefined) confirm(cluster, request);
      this.#publish();
      return {};
    },
    plan_deposits: ({ cluster, amounts }) => ({
      sentences: this.#cluster({ cluster }).validators.flatMap(({ withdrawal_address }) =>
        amounts.map(
          (gwei) =>
            `One deposit of ${String(Number(gwei) / 1e9)} ETH, with the stake and rewards going to ${withdrawal_address}.`,
        ),
      ),
      hash: amounts.join(),
    }),
    sign_deposits: ({ cluster, amounts }) => ({
      deposits: amounts.length * this.#cluster({ cluster }).validators.length,
    }),
    fetch_deposits: () => ({ files: [], incomplete: 1, elsewhere: 0 }),
    stake_address: (request) => controller(request, this.world),
    find_keystores: () => PLACES,
    open_keystores: (request) => {
      this.#oldClient.folder = request.folder;
      return openKeystores(request, unusedExecution(this.world) === null);
    },
    old_client: (request) => this.#oldClient.act(request),
    forming: () => this.#forming.show(),
    plan_cluster: (request) => this.#forming.plan(request),
    plan_change: (request) => {
      const { cluster, name, operators } = this.#cluster({ cluster: request.cluster });
      return this.#forming.planChange(request, { id: cluster, name, seats: operators.length });
    },
    set_reach: (request) => this.#forming.reach(request),
    link_code: () => CODE,
    read_invite: ({ link, file }) =>
      link.includes("join/4/")
        ? { ...this.#forming.read("hearth://join/1/friends"), link, committee: TERMS }
        : this.#forming.read(file === null ? link : `hearth://join/1/${"hEaRtHpHQ1z8Ka2_".repeat(20)}`),
    read_change: ({ cluster }) => ({ ...this.#forming.read("hearth://join/1/change"), change: cluster, leaving: [4] }),
    prepare_record: ({ seat }) => this.#forming.prepare(seat.nickname),
    set_definition: (request) => this.#forming.define(request),
    save_invite: () => this.#forming.save(),
    take_seat: (request) => this.#forming.take(request),
    name_seat: (request) => this.#forming.name(request),
    reopen_seat: ({ seat }) => this.#forming.reopen(seat),
    agree: () => this.#forming.agree(),
    set_ready: ({ ready }) => this.#forming.ready(ready),
    begin_ceremony: (request) => {
      if (this.#forming.current()?.old_history !== undefined) this.#oldClient.release();
      const { history } = this.#oldClient.view;
      return this.#forming.begin(history === null ? request : { history });
    },
    leave_forming: ({ confirmed }) => this.#forming.leave(confirmed),
    plan_seats: planSeats,
    committee: (request) => this.#committee.ask(request),
    ssv: () => this.#ssv.show(),
    ssv_start: (request) => this.#ssv.start(request),
    ssv_open_keystores: (request) => {
      this.#oldClient.folder = request.folder;
      return this.#ssv.open(request);
    },
    ssv_directory: (request) => searchDirectory(request, this.#ssv.directoryMs),
    ssv_stop: () => this.#ssv.stop(),
    ssv_follow: () => this.#ssv.show(),
    ssv_operator: (request) => {
      const reply = askOperator(this.world, request, this.clock.now());
      this.#publish();
      return reply;
    },
    slashing: (request) => this.#signingHistory(request.cluster).show(),
    slashing_export: (request) => this.#signingHistory(request.cluster).write(request),
    slashing_import: (request) => this.#signingHistory(request.cluster).add(request),
    exit: (request) => this.#exits.exit(this.#find(request.cluster), request),
    stake: ({ validator }) => this.#stake.show(validator),
    check_deposit: (request) => this.#stake.check(request),
    prepare_stake: (request) => this.#stake.prepare(request),
    report_stake: (request) => this.#stake.report(request),
    record_validator: (request) => this.#stake.record(request),
    shared_stake: ({ cluster }) => this.#shared(cluster).view(),
    prepare_shared: (request) => this.#shared(request.cluster).prepare(request),
    change_shared: ({ cluster, change }) => {
      const reply = this.#shared(cluster).change(change);
      this.#publish();
      return reply;
    },
    resume: () => ({}),
    set_fee_recipient: (request) => {
      const cluster = this.#find(request.cluster);
      const reply = request.withdraw ? withdrawProposal(cluster) : proposeFeeRecipient(cluster, request.fee_recipient);
      this.#publish();
      return reply;
    },
    load_proposer_config: ({ cluster }) => ({
      is_loaded: true,
      revision: 1,
      revision_hash: `0x${"1".repeat(64)}`,
      replaced_recipients: [],
      gas_limit: 200_000_000,
      fee_recipients: [this.#find(cluster)?.feeRecipient ?? ""],
    }),
    away: ({ until_ms: untilMs }) => {
      for (const cluster of this.world.clusters) announceAbsence(cluster, untilMs, this.clock.now());
      this.#publish();
      return {
        sentence:
          untilMs === null ? "The other operators can now see that you're back." : "You've announced planned downtime.",
      };
    },
    allow_contact: ({ goes_to: goesTo, allowed }) => {
      for (const cluster of this.world.clusters) allowContact(cluster, goesTo, allowed);
      this.#publish();
      return {};
    },
    drill: ({ cluster, choice }) => {
      const found = this.#find(cluster);
      if (found === undefined) throw new Failure(failure);
      const reply = drill(found, choice, this.clock.now());
      this.#publish();
      return reply;
    },
    restart: ({ choice }) => {
      const reply = restart(choice, this.#restarts, this.#stop({ confirmed: false }).consequence);
      this.#restarts = reply.waiting;
      return reply;
    },
    stop: (request) => this.#stop(request),
  };

  async call<C extends CommandName>(command: C, request: RequestOf<C>): Promise<ReplyTo<C>> {
    if (this.world.answerMs > 0) {
      await new Promise<void>((done) => this.clock.after(this.world.answerMs, done));
    }
    this.#asked.set(command, this.asked(command) + 1);
    if (!this.world.connected) throw new Failure(ownError("not_running", null));
    if (this.world.mismatch !== null && !["stop", "restart", "update"].includes(command))
      throw new Failure(this.world.mismatch);
    if (this.world.failing) throw new Failure(failure);
    if (this.world.late.includes(command)) {
      this.clock.after(60_000, () => this.#handlers[command](request));
      throw new Failure({ ...failure, code: "timed_out", details: "no response within 30 s" });
    }
    const reply = this.#handlers[command](request);
    if (this.#sent !== null && guideIn(this.#sent) !== guideIn(this.#view(this.#sent))) this.#publish();
    return reply;
  }

  follow(onEvent: (event: BackendEvent) => void): () => void {
    this.#onEvent = onEvent;
    const stop = this.clock.every(HEARTBEAT_MS, () => {
      this.#publish();
    });
    queueMicrotask(() => {
      this.#begin();
    });
    return () => {
      stop();
      this.#onEvent = null;
    };
  }

  resync(): void {
    queueMicrotask(() => {
      this.#begin();
    });
  }

  async signInBrowser(): Promise<WalletResult> {
    const result = await this.#wallet.sign();
    if (result.kind === "sent") this.#committee.includeTransaction();
    return result;
  }

  cancelSigning(): Promise<void> {
    this.#wallet.cancel();
    return Promise.resolve();
  }

  saveTransaction(_transaction: Transaction, form: "safe" | "plain"): Promise<string | null> {
    return Promise.resolve(`/home/sam/transaction-${form}.json`);
  }

  saveText(name: string): Promise<string | null> {
    return Promise.resolve(`/home/sam/${name}`);
  }

  /** Number of calls of a command. */
  asked(command: CommandName): number {
    return this.#asked.get(command) ?? 0;
  }

  /** Changes the world while the window is open. */
  act(act: Act): void {
    const before = this.world.connected;
    ACTS[act](this.world, this.clock.now());
    if (this.world.connected && !before) this.#begin();
    else if (this.world.connected) this.#publish();
    else this.#onEvent?.({ kind: "lost", error: ownError("connection_lost", null) });
  }

  /** Navigates as the tray or a link does. */
  go(to: string): void {
    this.#go?.(to);
  }

  /** Loses one update. */
  drop(): void {
    this.world.seq += 1;
    this.#sent = this.#view();
    this.#publish();
  }

  #view(view = this.world.view(this.clock.now())): NodeView {
    const { world } = this;
    const own = view.clusters.filter((cluster) => has(cluster, "own_validators"));
    const isDemo = world.practice === "demo";
    const withoutService = this.#atLogin ? "at_sign_in" : "never";
    return guided({
      view,
      nowMs: view.at_ms,
      keys: isDemo ? {} : Object.fromEntries(own.map(({ id }) => [id, this.#keysOf(id).show()])),
      operatorKey: world.ssvOperator === null ? undefined : world.operatorKey,
      validators: own.flatMap(({ id: cluster }) =>
        this.#cluster({ cluster }).validators.map((one) => ({ ...one, cluster, label: null })),
      ),
      forming: this.#forming.current(),
      committee: this.#committee.unfinished(),
      asksAwake: world.settings.keep_awake === null,
      asks: !isDemo,
      isPractice: world.practice !== null,
      hasName: world.settings.nickname !== "",
      deliveries: this.#isPrepared ? [null] : this.#channels.show().channels.map(({ last }) => last),
      afterReboot: this.#isPrepared || this.#service === "on" ? "at_boot" : withoutService,
      skipped: [...this.#skipped],
      consolidation: own.some(({ stage }) => stage === "active") ? this.#consolidation : null,
    });
  }

  #begin(): void {
    if (!this.world.connected) {
      this.#onEvent?.({ kind: "lost", error: ownError("not_running", null) });
      return;
    }
    if (this.world.mismatch !== null) {
      this.#onEvent?.({ kind: "lost", error: this.world.mismatch });
      return;
    }
    this.#sent = this.#view();
    this.#onEvent?.({ kind: "connected" });
    this.#onEvent?.({ kind: "event", event: { snapshot: this.#sent } });
  }

  #publish(): void {
    if (!this.world.connected || this.#sent === null) return;
    this.world.seq += 1;
    const now = this.#view();
    this.#onEvent?.({ kind: "event", event: { update: difference(this.#sent, now) } });
    this.#sent = now;
  }

  #settings(): SettingsReply {
    const { settings } = this.world;
    return {
      settings,
      file: "/home/sam/.local/share/hearth/settings.toml",
      restart_needed: this.world.restartNeeded,
      command_line: this.world.commandLine,
      networks: ["mainnet", "hoodi", "sepolia", "gnosis", "chiado"],
      obol_relays: ["https://0.relay.obol.tech", "https://1.relay.obol.tech", "https://2.relay.obol.dev"],
      relay_learns: RELAY_LEARNS,
      operators_see: OPERATORS_SEE,
    };
  }

  #change(request: ChangeSettingsRequest): SettingsReply {
    const {
      beacon_nodes,
      nickname,
      time_servers,
      listen,
      peers,
      relays,
      metrics,
      keep_awake,
      battery_limit,
      obol_api,
      execution_client,
      check_updates,
      preview_releases,
      explain_duties,
    } = request;
    const wrong = [...(beacon_nodes ?? []), execution_client ?? ""].find(
      (url) => url !== "" && !/^https?:\/\/[^/]/.test(url),
    );
    const noPort = [...(listen ?? []), metrics ?? ""].find((one) => one !== "" && !/^[\d.]+:\d+$/.test(one));
    if (wrong !== undefined || noPort !== undefined) throw new Failure(refused);
    const { world } = this;
    const before = world.settings;
    world.settings = {
      ...before,
      beacon_nodes: beacon_nodes ?? before.beacon_nodes,
      nickname: nickname ?? before.nickname,
      time_servers: time_servers ?? before.time_servers,
      listen: listen ?? before.listen,
      peers: peers ?? before.peers,
      relays: relays ?? before.relays,
      metrics: metrics === null ? before.metrics : metrics === "" ? null : metrics,
      keep_awake: keep_awake ?? before.keep_awake,
      battery_limit: battery_limit ?? before.battery_limit,
      ssv_ceremonies:
        request.ssv_ceremonies === undefined
          ? before.ssv_ceremonies
          : request.ssv_ceremonies === ""
            ? null
            : request.ssv_ceremonies,
      obol_api: obol_api === undefined ? before.obol_api : obol_api === "" ? null : obol_api,
      execution_client:
        execution_client === undefined ? before.execution_client : execution_client === "" ? null : execution_client,
      log_client:
        request.log_client === undefined ? before.log_client : request.log_client === "" ? null : request.log_client,
      check_updates: check_updates ?? before.check_updates,
      preview_releases: preview_releases ?? before.preview_releases,
      explain_duties: explain_duties ?? before.explain_duties,
      builders: request.builders ?? before.builders,
      builder_urls: request.builder_urls ?? before.builder_urls,
      gas_limit:
        request.gas_limit === undefined
          ? before.gas_limit
          : request.gas_limit === ""
            ? null
            : Number(request.gas_limit),
    };
    if (keep_awake !== undefined && world.awake.kind !== "not_needed")
      world.awake = { kind: keep_awake ? "held" : "turned_off" };
    // Without a cluster, no duty is disturbed by a change.
    world.restartNeeded = world.clusters.length > 0;
    if (!world.restartNeeded)
      world.beacons = world.settings.beacon_nodes.map((url) => beacon(url, "Lighthouse/v8.0.1", 14));
    this.#publish();
    return this.#settings();
  }

  #changeDisplay({ labels, explorer }: ChangeDisplayRequest): DisplaySettings {
    const { world } = this;
    const changed = new Set(labels.map(({ pubkey }) => pubkey));
    const kept = world.display.labels.filter(({ pubkey }) => !changed.has(pubkey));
    const named = labels.map((one) => ({ ...one, label: one.label.trim() })).filter(({ label }) => label !== "");
    const chosen = explorer === null ? world.display.explorer : explorer === "" ? null : explorer;
    world.display = {
      ...world.display,
      labels: [...kept, ...named],
      explorer: chosen,
      explorer_url: chosen === null ? null : "https://hoodi.beaconcha.in",
    };
    return world.display;
  }

  #signingHistory(id: string | null): FakeSigningHistory {
    const epoch = Math.floor(Number(this.world.view(this.clock.now()).slot ?? 0) / 32);
    return stored(this.#histories, id, () => new FakeSigningHistory(this.#find(id)?.validators ?? [], epoch));
  }

  #disclosure(id: string | null): FakeDisclosure {
    return stored(this.#disclosures, id, () => new FakeDisclosure(() => this.#find(id)));
  }

  #charter(id: string | null): FakeCharters {
    return stored(this.#charters, id, () => new FakeCharters(this.#find(id), () => this.clock.now()));
  }

  #addCluster(path: string, stage = friends().stage): NewClusterReply {
    if (path.includes("absent"))
      throw new Failure({ ...refused, code: "unreadable", message: "The file couldn't be read." });
    const added = {
      ...friends(),
      stage,
      ...(this.world.beacons.length === 0
        ? { stage: stage === "queued" ? stage : ("unknown" as const), depositStep: { kind: "unknown" as const } }
        : {}),
    };
    this.world.clusters = [...this.world.clusters.filter(({ id }) => id !== added.id), added];
    this.#publish();
    const folder = "/home/sam/.local/share/hearth/clusters/5f3a9c1e";
    const validators = added.validators.length;
    return {
      folder,
      name: added.name,
      cluster: added.id,
      settings: [],
      operator: 2,
      validators,
      warnings: [],
      restart_needed: false,
    };
  }

  /** Adds the cluster that was formed. */
  #form(isSplit: boolean): FormedCluster {
    const { cluster, restart_needed } = this.#addCluster("", "queued");
    // The next status shows that validators whose keys were split are already active, and have no backup.
    const added = this.#find(cluster);
    if (isSplit && added !== undefined) {
      [added.stage, this.world.backedUp] = ["active", false];
      this.#keys.delete(cluster);
    }
    const validators = friends().validators.map(pubkeyOf);
    return { cluster, words: CLUSTER_WORDS, validators, restart_needed };
  }

  #keysOf(id: string | null): FakeKeys {
    return stored(
      this.#keys,
      id ?? this.#find(id)?.id ?? null,
      () =>
        new FakeKeys(
          () => this.#find(id),
          () => this.clock.now(),
          this.world.oldShares,
          this.world.backedUp,
        ),
    );
  }

  #history({ cluster, period }: HistoryRequest): HistoryReply {
    const nowMs = this.clock.now();
    const duties = this.world.duties(nowMs).filter((duty) => cluster === null || duty.cluster === cluster);
    const seats = (this.#find(cluster)?.seats ?? []).map(({ number }) => number);
    const reply = history(duties, period, seats, nowMs);
    const isNew = this.#find(cluster)?.activeSinceMs !== undefined;
    return period === "month" && !isNew ? withEarlierDays(reply) : reply;
  }

  #cluster({ cluster }: ClusterRequest): ClusterReply {
    const found = this.#find(cluster);
    if (found === undefined) throw new Failure({ ...failure, code: "not_ready" });
    return facts(found);
  }

  #find(cluster: string | null): FakeCluster | undefined {
    return this.world.clusters.find(({ id }) => cluster === null || id === cluster);
  }

  #shared(cluster: string | null): FakeSharedStake {
    const { shared } = this.#known(cluster);
    if (shared === undefined) throw new Failure(refused);
    return shared;
  }

  /** Cluster of a request that needs one. */
  #known(cluster: string | null): FakeCluster {
    const found = this.#find(cluster);
    if (found === undefined) throw new Failure(refused);
    return found;
  }

  #duties({ cluster, validator, only_misses, before, limit }: DutiesRequest): DutiesReply {
    const wanted = this.world
      .duties(this.clock.now())
      .filter((duty) => before === null || BigInt(duty.slot) < BigInt(before))
      .filter((duty) => cluster === null || duty.cluster === cluster)
      .filter((duty) => validator === null || duty.validators.includes(validator))
      .filter((duty) => !only_misses || markOf(duty) === "missed");
    const most = Math.min(limit ?? 100, 500);
    return { duties: wanted.slice(0, most), more: wanted.length > most };
  }

  #alerts({ past }: AlertsRequest): AlertsReply {
    return { current: this.world.alerts, past: this.world.past.slice(0, past) };
  }

  #explain({ cluster, slot, kind }: ExplainDutyRequest): ExplainDutyReply {
    const found = this.#find(cluster);
    const duty = this.world
      .duties(this.clock.now())
      .find((one) => one.slot === slot && one.kind === kind && one.cluster === cluster);
    if (found === undefined || duty === undefined) throw new Failure({ ...failure, code: "not_ready" });
    return explain(duty, found, this.world.settings.explain_duties);
  }

  #setCause({ kind, since_ms: sinceMs, cause }: SetCauseRequest): AlertsReply {
    const { world } = this;
    world.past = world.past.map((one) =>
      one.kind.code === kind.code && one.since_ms === sinceMs ? { ...one, cause } : one,
    );
    return this.#alerts({ past: 50 });
  }

  #stop({ confirmed }: StopRequest): StopReply {
    const name = this.world.clusters[0]?.name ?? "Nothing";
    const others = (this.world.clusters[0]?.seats.length ?? 1) - 1 - (this.world.clusters[0]?.awaySinceMs.size ?? 0);
    const needed = this.world.clusters[0]?.needed ?? 0;
    const effect = others >= needed ? "will keep running without this node" : "can't sign until this node is back";
    if (confirmed) {
      this.world.node = { kind: "stopping" };
      this.#publish();
      this.clock.after(8_000, () => {
        this.world.stopReason = "owner";
        this.act("lose");
      });
    }
    return {
      stopping: confirmed,
      finishing: { slot: this.world.view(this.clock.now()).slot ?? "0", kind: "attester" },
      within_ms: 24_000,
      consequence: `${name} ${effect}. It needs ${needed} operators, and ${others} others are online.`,
    };
  }
}

/** Value of a cluster, created on first use. */
function stored<T>(all: Map<string, T>, id: string | null, make: () => T): T {
  const found = all.get(id ?? "") ?? make();
  all.set(id ?? "", found);
  return found;
}

const refused = {
  code: "value_refused" as const,
  message: "Your input wasn't accepted.",
  stake: "Nothing was changed. The node is running as before.",
  remedy: "Enter a URL such as http://127.0.0.1:5052.",
  details: null,
};

const failure = {
  code: "internal" as const,
  message: "The node ran into an internal error.",
  stake: "The node may still be signing. Run `hearth status` to check.",
  remedy: "Try again. If it keeps happening, save the node's log and report the problem.",
  details: "duty store: disk I/O error",
};
