import type {
  AbsencesView,
  Alert,
  BeaconView,
  BuildersView,
  ChannelView,
  ClientsView,
  ClusterReply,
  ClusterView,
  DepositQueue,
  DisplaySettings,
  DepositStep,
  DepositWord,
  DutyMark,
  DutyRecord,
  ExitDetail,
  FeeRecipientProposal,
  FailedCluster,
  KeepAwake,
  NetworkView,
  NodeSettings,
  NodeState,
  NodeView,
  OperatorStatus,
  RestartTime,
  SnoozeRequest,
  OperatorKeyFacts,
  PaidBack,
  PaidFees,
  SsvOperatorView,
  SsvReply,
  StakeView,
  NotificationSettings,
  UpdatesView,
  UiError,
  SplitsView,
} from "$api";

import { atClock } from "../../lib/format";
import { NO_ABSENCES } from "./absences";
import { markOf, worstDelay } from "../../model/chain";
import type { CommandName, PracticeKind, StopReason } from "../backend";
import { FIRST_ABSENCES } from "./absences";
import { checks, FINE } from "./checks";
import { START_MS } from "./clocks";
import { depositOf } from "./deposits";
import { condition } from "./disclosure";
import { diversityOf, partsOf } from "./diversity";
import { FakeDutyLog } from "./duties";
import { earningsOf, ETHER, upcomingOf } from "./earnings";
import type { FormingStart } from "./forming";
import type { OldSharesStart } from "./keys";
import { clusterHealth, healthWithoutCluster } from "./health";
import { total } from "./history";
import type { FakeSharedStake } from "./shared-stake";
import { UP_TO_DATE } from "./updates";
import type { ConnectionStage } from "./server";

const OBOL_FEATURES: ClusterView["features"] = [
  "own_validators",
  "signing_history",
  "peer_checks",
  "peer_addresses",
  "key_shares",
  "key_changes",
  "deposits",
  "exits",
  "fee_recipient",
  "builder_urls",
  "absences",
  "live_drills",
  "duty_explanations",
  "charter",
  "descriptions",
  "disclosure",
];

const STRIP = 32;

export const HOODI: NetworkView = {
  name: "hoodi",
  test: true,
  genesis_ms: 1_742_213_400_000,
  slot_ms: 12_000,
  slots_per_epoch: 32,
  coin: ETHER,
  unknown_from_ms: null,
};

export const MAINNET: NetworkView = { ...HOODI, name: "mainnet", test: false, genesis_ms: 1_606_824_023_000 };

export type FakeCluster = {
  id: string;
  name: string;
  needed: number;
  seats: OperatorStatus[];
  validators: string[];
  stage: ClusterView["stage"];
  awaySinceMs: Map<number, number>;
  /** Start of its duties. Default: months ago. */
  activeSinceMs?: number;
  firstBlockMs?: number;
  builders?: BuildersView;
  /** Number of an operator that is connected but does not sign. */
  silent?: number;
  oneMissIn: number;
  /** `false` saves the time to make up the duties of a large cluster. */
  hasDuties?: boolean;
  /** Whether the chain has processed its deposits. */
  deposited?: boolean;
  /** Next step of the deposit, if it does not follow from the other fields. */
  depositStep?: DepositStep;
  /** Operators that announced the deposit. */
  said?: DepositWord[];
  /** Progress of the deposit in the chain's queue. */
  queue?: DepositQueue;
  /** Reason why the node must not sign for it. */
  refuses?: string;
  pause?: string;
  resumes_ms?: number;
  /** State of exits, by validator index. */
  exits: Map<string, ExitDetail>;
  /** Fee recipient, if it differs from the cluster lock. */
  feeRecipient?: string;
  /** Open proposal for another fee recipient. */
  feeProposal?: FeeRecipientProposal | null;
  /** Whether the owner has not decided yet which facts the other operators see. */
  asksDisclosure?: boolean;
  isCommittee?: boolean;
  forCustomers?: boolean;
  paidBack?: PaidBack;
  shared?: FakeSharedStake;
  splits?: SplitsView;
  /** Absences, live drills and contacts of the operators. */
  absences: AbsencesView;
};

/** State of the fake node. Scenarios change it, and views are made from it. */
export class World {
  node: NodeState = { kind: "running" };
  network: NetworkView | null = HOODI;
  beacons: BeaconView[] = [beacon("http://127.0.0.1:5052", "Lighthouse/v8.0.1", 38)];
  clusters: FakeCluster[] = [friends()];
  /** Whether a beacon node runs on this computer. */
  beaconHere = true;
  /** An execution client that the node finds when it needs one to check an address. */
  executionHere: string | null = null;
  /** Whether one runs on another computer at home. */
  beaconAtHome = true;
  /** Ethereum clients that Hearth runs. */
  clients: ClientsView | null = null;
  /** Difficulty with an offer of them: too little memory, or no answer from the makers. */
  clientsOffer: "doubt" | "programs" | null = null;
  leftOut: FailedCluster[] = [];
  channels: ChannelView[] = [];
  readonly telling: NotificationSettings = { quiet: null, digest: true, muted: [] };
  computer = FINE;
  settings: NodeSettings = {
    beacon_nodes: ["http://127.0.0.1:5052"],
    nickname: "Sam",
    time_servers: ["pool.ntp.org", "time.cloudflare.com", "time.google.com"],
    listen: ["0.0.0.0:3610"],
    peers: [],
    relays: [],
    metrics: null,
    keep_awake: null,
    battery_limit: 10,
    obol_api: null,
    log_client: null,
    ssv_ceremonies: null,
    execution_client: null,
    check_updates: true,
    preview_releases: false,
    explain_duties: "agreed",
    builders: false,
    builder_urls: [],
    gas_limit: null,
  };
  display: DisplaySettings = { labels: [], explorer: null, explorer_url: null, explorers: ["beaconcha.in", "dora"] };
  /** Whether the node keeps the computer awake. */
  awake: KeepAwake = { kind: "not_needed" };
  updates: UpdatesView = UP_TO_DATE;
  /** Version of the desktop app. */
  appVersion = "0.1.0";
  serverInstallCommand: string | null = null;
  practice: PracticeKind | null = null;
  server: string | null = null;
  /** The servers that the app has saved when the scenario begins. */
  savedServers: string[] = [];
  /** Whether that server becomes unreachable while the window is open. */
  losesServer = false;
  connectionStage: ConnectionStage | null = null;
  restartNeeded = false;
  /** Settings that the command line overrides. */
  commandLine: string[] = [];
  /** Whether the clusters have a tested backup when the window opens. */
  backedUp = true;
  /** Commands whose calls time out, and which the node performs a minute later. */
  late: readonly CommandName[] = [];
  /** The cluster that is being formed when the window opens. */
  forming: FormingStart | null = null;
  /** State of earlier key shares when the window opens. */
  oldShares: OldSharesStart = null;
  /** Results of tasks for SSV Network when the window opens. */
  /** Whether the node has planned a committee, and made its operator key. */
  plansCommittee = false;
  ssvOperator: SsvOperatorView | null = null;
  paidFees: PaidFees[] = [];
  operatorKey: OperatorKeyFacts = {
    folder: "/home/sam/.local/share/hearth/ssv-operator",
    backed_up_ms: null,
    tested_ms: null,
  };
  ssv: SsvReply = {
    running: null,
    failed: null,
    operators: null,
    opened: null,
    made: null,
    checked: null,
    watched: null,
  };
  stake: StakeView = {
    requests: [],
    announced: [],
    unannounced: [],
    lido: null,
    keys: { deadline_ms: null, validators: [] },
  };
  /** Whether the withdrawal address is a Safe. */
  hasSafe = false;
  /** Whether Lido brings the stake. */
  hasLido = false;
  /** Whether too few operators support an active fork. */
  failsForkCheck = false;
  alerts: Alert[] = [];
  past: Alert[] = [];
  connected = true;
  /** The error of a node that has another API version than the app. */
  mismatch: UiError | null = null;
  /** Why only the user may start the node. */
  stopReason: StopReason | null = null;
  /** Time until a response. */
  answerMs = 0;
  /** Whether calls fail. */
  failing = false;
  seq = 1;

  view(nowMs: number): NodeView {
    const clusters = this.clusters.map((cluster) => this.#cluster(cluster, nowMs));
    const own = clusters.filter((cluster) => !cluster.for_customers);
    const worst = [...own].sort((a, b) => RANK.indexOf(b.health.flame) - RANK.indexOf(a.health.flame))[0];
    const health = worst?.health ?? healthWithoutCluster(this.node, this.ssvOperator, this.#alerts());
    const sentence = worst !== undefined && own.length > 1 ? `${worst.name}: ${health.sentence}` : health.sentence;
    return {
      seq: this.seq,
      at_ms: nowMs,
      slot: this.network === null ? null : slotAt(this.network, nowMs),
      node: {
        version: "0.1.0",
        mode: "always_on",
        state: this.node,
        started_ms: START_MS - 3 * 86_400_000,
        quiet: false,
        lacks_finality: false,
        incidents: {
          exit: null,
          absence: null,
          channels_unreadable: null,
          socket_failed: null,
          signer_in_node: null,
          restarted_tasks: [],
          unavailable: [],
        },
        awake: this.awake,
        restart: restartTime(this.clusters, this.network, nowMs),
        updates: this.updates,
        clients: this.clients,
        stake: this.stake,
        paid_fees: this.paidFees,
        ...(this.ssvOperator === null ? {} : { ssv_operator: this.ssvOperator }),
      },
      network: this.network,
      beacons: this.beacons.map((one) => ({
        ...one,
        head_slot: one.state === "ready" && this.network !== null ? slotAt(this.network, nowMs) : one.head_slot,
      })),
      clusters,
      left_out: this.leftOut,
      channels: this.channels,
      telling: { ...this.telling },
      checks: checks(this.beacons, this.computer, this.clusters.length === 0 ? [] : ["Maya", "Tomás"], this.awake),
      alerts: this.#alerts(),
      health: { ...health, sentence },
    };
  }

  snooze({ kind, cluster, until_ms: untilMs }: SnoozeRequest): void {
    const same = (one: Alert): boolean => one.cluster === cluster && JSON.stringify(one.kind) === JSON.stringify(kind);
    const rests = untilMs === null ? null : { kind: "snoozed" as const, until_ms: untilMs };
    this.alerts = this.alerts.map((one) => (same(one) ? { ...one, rests } : one));
  }

  #alerts(): Alert[] {
    const muted = (code: string): boolean => this.telling.muted.includes(code);
    return this.alerts.map((one) => ({
      ...one,
      rests: one.rests ?? (muted(one.kind.code) ? { kind: "muted" } : null),
    }));
  }

  duties(nowMs: number): DutyRecord[] {
    const all = this.clusters.flatMap((cluster) => this.#book(cluster)?.until(nowMs) ?? []);
    return all.sort((a, b) => Number(b.slot) - Number(a.slot));
  }

  #book(cluster: FakeCluster): FakeDutyLog | null {
    return this.network === null || cluster.stage !== "active" || cluster.hasDuties === false
      ? null
      : new FakeDutyLog(this.network, cluster, cluster.oneMissIn);
  }

  #cluster(cluster: FakeCluster, nowMs: number): ClusterView {
    const book = this.#book(cluster);
    const duties = book?.until(nowMs) ?? [];
    const view: ClusterView = {
      id: cluster.id,
      pause: cluster.pause ?? null,
      resumes_ms: cluster.resumes_ms ?? null,
      another_signs: false,
      needed_until_ms: null,
      name: cluster.name,
      stage: cluster.stage,
      refuses: cluster.refuses ?? null,
      silent: false,
      needed: cluster.needed,
      threshold: cluster.needed,
      seats: cluster.seats.map((seat) => this.#seat(cluster, seat, nowMs)),
      validators: cluster.validators.length,
      slashed: 0,
      signed_elsewhere: 0,
      waiting_validators: 0,
      doppelganger: null,
      other_chain: 0,
      leaving: null,
      fee_wish: cluster.feeProposal ?? null,
      absences: cluster.absences,
      features: cluster.isCommittee === true ? ["operator_key", "signing_history"] : OBOL_FEATURES,
      ignores_builder_urls: false,
      for_customers: cluster.forCustomers ?? false,
      asks_disclosure: cluster.asksDisclosure ?? false,
      gloas: {
        from_ms: null,
        outdated: [],
        other_blocks: [],
        lacks_builders: false,
        ...(cluster.builders && { builders: cluster.builders }),
      },
      budget: null,
      ...(cluster.shared && { shared: cluster.shared.view() }),
      ...(cluster.splits && { splits: cluster.splits }),
      deposit: depositOf(cluster, cluster.validators.map(pubkeyOf)),
      next_duty: book?.next(nowMs) ?? null,
      upcoming: upcomingOf(cluster),
      strip: duties.slice(0, STRIP).reverse().map(mark),
      effectiveness: { day: share(duties, nowMs, 1), week: share(duties, nowMs, 7), month: null },
      earnings: earningsOf(cluster, this.network, nowMs),
      router: { state: "unknown" },
      diversity: diversityOf(cluster),
      health: { flame: "ash", sentence: "", here: 0, spare: 0 },
    };
    return {
      ...view,
      health: clusterHealth(
        this.node,
        view,
        this.#alerts().filter((a) => a.cluster === null || a.cluster === view.id),
      ),
    };
  }

  #seat(cluster: FakeCluster, seat: OperatorStatus, nowMs: number): OperatorStatus {
    const away = cluster.awaySinceMs.get(seat.number);
    if (seat.number === cluster.silent) return { ...seat, state: "not_signing", last_seen_ms: nowMs - 800 };
    if (away !== undefined)
      return { ...seat, state: "dark", path: "none", rtt_ms: null, last_seen_ms: away, chain: "offline" };
    if (seat.me) return seat;
    const wobble = Math.round(Math.sin(nowMs / 9_000 + seat.number) * 6);
    return { ...seat, rtt_ms: seat.rtt_ms === null ? null : seat.rtt_ms + wobble, last_seen_ms: nowMs - 800 };
  }
}

const RANK = ["lit", "low", "needs_you", "working", "ash", "dark"];

/** A restart is always fine until the epoch ends. */
function restartTime(clusters: readonly FakeCluster[], network: NetworkView | null, nowMs: number): RestartTime | null {
  if (network === null || clusters.every(({ stage }) => stage !== "active")) return null;
  const epochMs = network.slot_ms * network.slots_per_epoch;
  const at = network.genesis_ms + Math.ceil((nowMs + 1 - network.genesis_ms) / epochMs) * epochMs;
  return { good: true, at_ms: at, sentence: `It's a good time to restart, from now until ${atClock(at)}.` };
}

function slotAt(network: NetworkView, nowMs: number): string {
  return String(Math.floor((nowMs - network.genesis_ms) / network.slot_ms));
}

/** Duties done per thousand, in the last days. */
function share(duties: readonly DutyRecord[], nowMs: number, days: number): number | null {
  const tally = total(duties.filter(({ due_ms }) => due_ms > nowMs - days * 86_400_000));
  const all = tally.done + tally.missed;
  return all === 0 ? null : Math.floor((tally.done * 1_000) / all);
}

function mark(duty: DutyRecord): DutyMark {
  return { slot: duty.slot, kind: duty.kind, mark: markOf(duty), delay: worstDelay(duty) };
}

export function beacon(url: string, version: string, latency_ms: number): BeaconView {
  return {
    url,
    version,
    execution_client: "Geth",
    state: "ready",
    head_slot: null,
    latency_ms,
    head_delay_ms: 640,
    last_error: null,
  };
}

export function seat(number: number, nickname: string | null, more: Partial<OperatorStatus> = {}): OperatorStatus {
  return {
    number,
    nickname,
    me: false,
    state: "here",
    path: "direct",
    dialled_in: false,
    rtt_ms: 40,
    last_seen_ms: START_MS,
    client: "hearth",
    version: "0.1.0",
    clock_offset_ms: 4,
    started_ms: START_MS - 3 * 24 * 60 * 60_000,
    lock: more.client === undefined || more.client === "hearth" ? "proven" : "not_reported",
    chain: more.client === undefined || more.client === "hearth" ? "following" : "not_reported",
    backup: more.client === undefined || more.client === "hearth" ? "tested" : "not_reported",
    asks_change: false,
    misfit: null,
    condition:
      more.client === undefined || more.client === "hearth"
        ? condition(number === 1 ? { disk: "full in 3 days", alerts: "disk low" } : {})
        : null,
    contradicted_ms: null,
    dependencies: [],
    managed_clients: [],
    ...more,
  };
}

export function friends(): FakeCluster {
  return {
    id: "0x5f3a9c1e77d04b62a8e1f0937c6d5b2e4a1908f7d3c2b6e5940a7f1d8c3e9b24",
    name: "Sunday Supper",
    needed: 3,
    seats: [
      seat(1, "Maya", {
        rtt_ms: 38,
        clock_offset_ms: 12,
        dependencies: partsOf("reported", {
          consensus_client: "Lighthouse",
          execution_client: "Nethermind",
          provider: "Telekom",
          country: "DE",
        }),
      }),
      seat(2, "Sam", {
        me: true,
        rtt_ms: null,
        clock_offset_ms: null,
        last_seen_ms: null,
        dependencies: partsOf("measured", {
          consensus_client: "Lighthouse",
          execution_client: "Geth",
          node_program: "hearth 0.1.0",
          signer: "Hearth",
          system: "Linux",
        }),
      }),
      seat(3, "Priya", {
        rtt_ms: 64,
        path: "relay",
        clock_offset_ms: -31,
        dependencies: partsOf("reported", {
          consensus_client: "Nimbus",
          execution_client: "Besu",
          provider: "Vodafone",
        }),
      }),
      seat(4, "Tomás", {
        rtt_ms: 22,
        client: "charon",
        version: "v1.6.2",
        dependencies: partsOf("measured", { node_program: "charon v1.6.2" }),
      }),
    ],
    validators: ["1284310", "1284311"],
    stage: "active",
    awaySinceMs: new Map(),
    oneMissIn: 23,
    exits: new Map(),
    absences: FIRST_ABSENCES,
  };
}

export function guild(): FakeCluster {
  const names = ["Ada", "Borja", "Chidi", "Dara", "Emre", "Fatou", null];
  return {
    id: "0xa17c20d95be84f3316f08c7d92e5b4a03c6d1f8e7b29a4053d8e6c1f7a90b2d3",
    name: "Lighthouse Guild",
    needed: 5,
    seats: names.map((name, index) =>
      seat(index + 1, name, index === 3 ? { me: true, rtt_ms: null, last_seen_ms: null } : { rtt_ms: 25 + index * 21 }),
    ),
    validators: Array.from({ length: 20 }, (_, index) => String(1_290_000 + index)),
    stage: "active",
    awaySinceMs: new Map(),
    oneMissIn: 61,
    exits: new Map(),
    absences: NO_ABSENCES,
  };
}

/** Six words for a cluster that has its keys. */
export const CLUSTER_WORDS = ["cobalt", "feather", "kettle", "orchard", "thimble", "willow"];

/** Facts from the cluster lock. */
export function facts(cluster: FakeCluster): ClusterReply {
  return {
    cluster: cluster.id,
    name: cluster.name,
    created: "2026-05-02T18:20:11Z",
    network: "hoodi",
    lock_version: "v1.11.0",
    needed: cluster.needed,
    words: "amber bridge candle meadow pepper violin",
    cluster_words: CLUSTER_WORDS,
    operators: cluster.seats.map(({ number }) => ({
      number,
      account: `0x${String(number).repeat(40)}`,
      enr: `enr:-HW4Q${String(number).repeat(120)}`,
    })),
    validators: cluster.validators.map((index) => ({
      pubkey: pubkeyOf(index),
      exit_ms: null,
      paid_out: cluster.paidBack !== undefined,
      index,
      stage:
        cluster.stage === "unknown" || (cluster.stage === "queued" && cluster.deposited !== true)
          ? "not_deposited"
          : cluster.stage === "queued"
            ? "pending"
            : "active",
      activation_ms: cluster.stage === "queued" && cluster.deposited === true ? START_MS + 31 * 3_600_000 : null,
      fee_recipient: cluster.feeRecipient ?? "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed",
      withdrawal_address: "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed",
      exit: cluster.exits.get(index) ?? null,
    })),
  };
}

/** Public key that is unique to the validator. */
export function pubkeyOf(validator: string): string {
  const digits = ((Number(validator) * 2_654_435_761) >>> 0).toString(16).padStart(8, "0");
  return `0x${digits.repeat(12)}`;
}
