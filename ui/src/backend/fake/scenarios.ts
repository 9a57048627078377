import type { AlertKind, ClientsStage, ClientsView, DepositStep, DrillView, SsvReply } from "$api";

import { CURRENT_DRILL, PROPOSED_DRILL } from "./absences";
import { alert } from "./alerts";
import { listBuilders } from "./builders";
import { FINE } from "./checks";
import { advanceClients, clientRelease, patchClient, runClients } from "./clients";
import { START_MS } from "./clocks";
import { signExit } from "./exits";
import type { FormingStart } from "./forming";
import { SIGNING_SERVER } from "./nodes";
import type { ConnectionStage } from "./server";
import { FakeSharedStake, SHORTFALL, type SharedScene } from "./shared-stake";
import { SPLIT_SCENES } from "./splits";
import { created, operatorsOf, registrationOf, watchedFor } from "./ssv";
import { committee, ssvOperator } from "./ssv-operator";
import { advanceRequests, followed, SOLO } from "./stake";
import { INSTALLED, mismatch, RELEASE, UNSIGNED_RELEASE } from "./updates";
import { beacon, friends, guild, HOODI, MAINNET, pubkeyOf, type World } from "./world";

const MINUTE = 60_000;

/** Sets up a node that is forming its first cluster. */
function forms(world: World, start: FormingStart): void {
  world.clusters = [];
  world.forming = start;
}

/** Sets up clusters that wait for their first duty. */
function queued(world: World, step: DepositStep): void {
  for (const cluster of world.clusters) [cluster.stage, cluster.depositStep] = ["queued", step];
}

/** Sets up a new cluster whose node has no beacon node of its network. */
function waitsForChain(world: World, reason: string): void {
  [world.node, world.network, world.backedUp] = [{ kind: "starting", waiting_for: reason }, null, false];
  for (const cluster of world.clusters) {
    [cluster.stage, cluster.depositStep] = ["unknown", { kind: "unknown" }];
    cluster.seats = cluster.seats.map((seat) => (seat.me ? seat : { ...seat, state: "unknown", rtt_ms: null }));
  }
}

/** Sets up a cluster that is getting its new keys for Izar. */
function splitsKeys(scene: keyof typeof SPLIT_SCENES): (world: World) => void {
  return (world) => {
    past(world);
    for (const cluster of world.clusters) cluster.splits = SPLIT_SCENES[scene](cluster);
  };
}

/** Sets up a cluster with a live drill. */
function drills(world: World, drill: DrillView): void {
  past(world);
  for (const cluster of world.clusters) cluster.absences = { ...cluster.absences, drills: [drill] };
}

/** Sets up a node without a cluster whose owner uses SSV Network. */
function usesSsv(world: World, ssv: Partial<SsvReply>): void {
  world.clusters = [];
  world.settings = { ...world.settings, execution_client: "http://127.0.0.1:8545" };
  world.ssv = { ...world.ssv, ...ssv };
}

/** Sets up a new node on a computer without a beacon node. */
function lacksClients(world: World, offer: World["clientsOffer"]): void {
  [world.clusters, world.network, world.beacons, world.beaconHere, world.clientsOffer] = [[], null, [], false, offer];
  world.settings = { ...world.settings, beacon_nodes: [] };
}

/** Sets up a node whose only beacon node is one that Hearth runs. */
function hasClients(world: World, stage: ClientsStage): ClientsView {
  world.beacons = [];
  return runClients(world, stage);
}

/** Scenario of four friends with 8 ETH each. */
function shares(scene: SharedScene): (world: World) => void {
  return (world) => {
    const shared = new FakeSharedStake(scene, pubkeyOf("1284310"));
    const { step } = shared.view();
    if (step === "exited") SCENARIOS["paid-back"](world);
    else if (step !== "staking") SCENARIOS["deposit-ready"](world);
    for (const cluster of world.clusters) cluster.shared = shared;
  };
}

/** Scenario of a first connection to a server. */
function connects(stage: ConnectionStage): (world: World) => void {
  return (world) => {
    SCENARIOS.new(world);
    world.connectionStage = stage;
  };
}

/** State of the world when the window opens. */
export const SCENARIOS = {
  calm: (world: World) => {
    past(world);
  },
  mainnet: (world: World) => {
    world.network = MAINNET;
    past(world);
  },
  dark: (world: World) => {
    past(world);
    ACTS["maya-dark"](world, START_MS - 12 * MINUTE);
  },
  builders: (world: World) => {
    listBuilders(world);
  },
  "builders-shared": (world: World) => {
    shares("staking")(world);
    listBuilders(world);
  },
  "own-silent": (world: World) => {
    for (const cluster of world.clusters)
      cluster.seats = cluster.seats.map((seat) => (seat.me ? { ...seat, state: "not_signing" } : seat));
  },
  silent: (world: World) => {
    const cluster = world.clusters[0];
    if (cluster === undefined) return;
    cluster.awaySinceMs.set(4, START_MS - 90 * MINUTE);
    cluster.silent = 4;
    const kind = { code: "operator_not_signing", seat: 4, name: "Tomás", here: 3, needed: 3 } as const;
    world.alerts.push(alert(kind, "critical", cluster.id, START_MS - 90 * MINUTE));
  },
  "friend-syncs": (world: World) => {
    const cluster = world.clusters[0];
    if (cluster === undefined) return;
    const text = "is waiting for the Ethereum clients to sync (43%), until about 18:20";
    const self_report = { reason: "syncing", percent: 43, until_ms: START_MS + 240 * MINUTE, text } as const;
    cluster.seats = cluster.seats.map((one) => (one.number === 4 ? { ...one, self_report } : one));
    cluster.awaySinceMs.set(4, START_MS - 90 * MINUTE);
    cluster.silent = 4;
  },
  "not-signing": (world: World) => {
    ACTS["maya-dark"](world, START_MS - 40 * MINUTE);
    ACTS["tomas-dark"](world, START_MS - 26 * MINUTE);
  },
  troubled: (world: World) => {
    past(world);
    world.clusters.push(guild());
    ACTS["maya-dark"](world, START_MS - 12 * MINUTE);
    world.beacons.push({
      ...beacon("http://nas.local:5052", "Nimbus/v25.9.2", 0),
      state: "silent",
      latency_ms: null,
      head_slot: "4421102",
      last_error: "connection refused",
    });
    world.alerts.push(
      alert(
        { code: "beacon_node_down", url: "http://nas.local:5052", outdated: false, state: "silent" },
        "warning",
        null,
        START_MS - 51 * MINUTE,
      ),
    );
    world.alerts.push(
      alert({ code: "relay_only", seat: 3, name: "Priya" }, "info", first(world), START_MS - 95 * MINUTE),
    );
  },
  guild: (world: World) => {
    world.clusters = [guild()];
  },
  several: (world: World) => {
    world.clusters.push(guild());
    const [folder, reason] = ["office-old", "it has key shares for the same validators as clusters/office"];
    world.leftOut.push({ folder, reason, cluster: null });
    world.alerts.push(alert({ code: "left_out", folder, reason }, "critical", null, START_MS - MINUTE));
  },
  starting: (world: World) => {
    world.node = { kind: "starting", waiting_for: "waiting for the beacon node" };
    world.network = null;
    world.beacons = [{ ...beacon("http://127.0.0.1:5052", "", 0), state: "unknown", version: null, latency_ms: null }];
    for (const cluster of world.clusters) {
      cluster.stage = "unknown";
      cluster.seats = cluster.seats.map((seat) =>
        seat.me ? seat : { ...seat, state: "unknown", path: "none", rtt_ms: null, client: null, version: null },
      );
    }
  },
  opening: (world: World) => {
    world.node = { kind: "starting", waiting_for: "loading the key shares" };
    [world.clusters, world.beacons, world.network] = [[], [], null];
  },
  "first-wait": (world: World) => {
    world.backedUp = false;
    for (const cluster of world.clusters) {
      cluster.hasDuties = false;
      const text = "is waiting as a precaution against slashing, until about 14:25";
      const until_ms = START_MS + 20 * MINUTE;
      const self_report = { reason: "slashing_protection", percent: null, until_ms, text } as const;
      cluster.seats = cluster.seats.map((seat) => ({ ...seat, state: "not_signing", self_report }));
      cluster.refuses = "it's checking its signing history with the other operators";
      cluster.pause =
        "Signing will start by 14:25. Until then, Hearth is checking that no other client is signing for your validators. Keep any previous client stopped.";
    }
  },
  "restart-wait": (world: World) => {
    for (const cluster of world.clusters) {
      const text = "is waiting as a precaution against slashing, until about 14:25";
      const until_ms = START_MS + 20 * MINUTE;
      const self_report = { reason: "slashing_protection", percent: null, until_ms, text } as const;
      cluster.seats = cluster.seats.map((seat, at) => (at < 2 ? { ...seat, state: "not_signing", self_report } : seat));
      cluster.refuses = "it's checking its signing history with the other operators";
      cluster.resumes_ms = until_ms;
      cluster.pause =
        "The cluster can't sign until 14:25 and is missing duties. This node is waiting as a precaution against slashing, because too few operators have confirmed its signing history.";
    }
  },
  refusing: (world: World) => {
    const reason = "the signing history is damaged";
    for (const cluster of world.clusters) cluster.refuses = reason;
    world.alerts.push(
      alert(
        { code: "not_signing", here: 4, needed: 3, missing: [], reason },
        "critical",
        first(world),
        START_MS - 7 * MINUTE,
      ),
    );
  },
  release: (world: World) => {
    world.updates = RELEASE;
  },
  "unsigned-release": (world: World) => {
    world.updates = UNSIGNED_RELEASE;
  },
  installed: (world: World) => {
    [world.updates, world.appVersion] = [INSTALLED, "0.2.0"];
  },
  empty: (world: World) => {
    world.clusters = [];
  },
  "connect-host-key": connects("host_key"),
  "connect-password": connects("password"),
  "connect-server-prompt": connects("server_prompt"),
  "connect-install": connects("install"),
  "connect-service": connects("service"),
  "connect-ready": connects("ready"),
  "published-app": (world: World) => {
    world.clusters = [];
    world.serverInstallCommand =
      "curl -fLO https://git.example/owner/name/releases/download/v0.1.0/hearth.deb && sudo apt install ./hearth.deb";
  },
  "keys-replaced": (world: World) => {
    past(world);
    world.oldShares = "replaced";
  },
  "keys-missing": (world: World) => {
    past(world);
    world.oldShares = "missing";
  },
  "keys-waiting": (world: World) => {
    past(world);
    world.oldShares = "waiting";
  },
  "split-started": splitsKeys("started"),
  "split-offered": splitsKeys("offered"),
  "split-fetching": splitsKeys("fetching"),
  "split-ready": splitsKeys("ready"),
  "keys-changing": (world: World) => {
    past(world);
    const effect = [
      "Operator 4 will leave.",
      "One new operator will join.",
      "Threshold: 3 of 4 operators before the change, 3 of 4 after.",
      "As in every cluster, any 3 operators who can sign can also reconstruct the full key together.",
    ];
    const change = {
      cluster: first(world) ?? "",
      leaving: [4],
      effect,
      needs_contact: false,
      is_newcomer: false,
      shares_to_destroy: 2,
    };
    world.forming = { organizer: true, stage: "agreeing", held: true, change };
  },
  defining: (world: World) => {
    forms(world, { organizer: false, stage: "defining", held: false });
  },
  inviting: (world: World) => {
    forms(world, { organizer: true, stage: "inviting", held: true });
  },
  "unused-execution": (world: World) => {
    [world.clusters, world.executionHere] = [[], "http://127.0.0.1:8545"];
  },
  "inviting-split": (world: World) => {
    forms(world, { organizer: true, stage: "inviting", held: true, splits: true });
  },
  "agreeing-split": (world: World) => {
    forms(world, { organizer: true, stage: "agreeing", held: true, splits: true });
  },
  "empty-before-gloas": (world: World) => {
    world.clusters = [];
    world.network = { ...HOODI, name: "chiado" };
  },
  "inviting-before-gloas": (world: World) => {
    forms(world, { organizer: true, stage: "inviting", held: true, network: "chiado" });
  },
  unreachable: (world: World) => {
    forms(world, { organizer: true, stage: "inviting", held: true, unreachable: true });
  },
  agreeing: (world: World) => {
    forms(world, { organizer: false, stage: "agreeing", held: true });
  },
  "lobby-guest": (world: World) => {
    forms(world, { organizer: false, stage: "gathering", held: true });
  },
  gathering: (world: World) => {
    forms(world, { organizer: true, stage: "gathering", held: true });
  },
  "unfit-seat": (world: World) => {
    forms(world, {
      organizer: false,
      stage: "gathering",
      held: true,
      unreachable: true,
      failed: ["disk", "clock", "folder", "version", "reach"],
    });
  },
  offline: (world: World) => {
    const problem =
      "Sam's node isn't responding. Check your node's internet connection, and ask Sam to open Hearth. Your node will keep trying";
    forms(world, { organizer: false, stage: "inviting", held: true, problem, offline: true });
  },
  ceremony: (world: World) => {
    forms(world, { organizer: false, stage: "ceremony", held: true, step: 3 });
  },
  "ceremony-split": (world: World) => {
    forms(world, { organizer: true, stage: "ceremony", held: true, step: 2, splits: true });
  },
  "ceremony-failed": (world: World) => {
    const problem = "operator 3 aborted the ceremony: operator 4 didn't respond for 60 s at step 1";
    forms(world, { organizer: false, stage: "gathering", held: true, problem, silent: [4] });
  },
  formed: (world: World) => {
    forms(world, { organizer: true, stage: "formed", held: true });
  },
  "formed-blind": (world: World) => {
    forms(world, { organizer: false, stage: "formed", held: true });
    [world.beacons, world.backedUp] = [[], false];
  },
  "formed-second": (world: World) => {
    forms(world, { organizer: true, stage: "formed", held: true });
    world.clusters = [guild()];
  },
  withdrawn: (world: World) => {
    const problem = "the organizer withdrew this invitation";
    forms(world, { organizer: false, stage: "refused", held: true, problem });
  },
  new: (world: World) => {
    world.clusters = [];
    world.network = null;
    world.beacons = [];
    world.settings = { ...world.settings, beacon_nodes: [], nickname: "" };
  },
  unfit: (world: World) => {
    world.clusters = [];
    world.beacons = [];
    world.beaconHere = false;
    world.beaconAtHome = false;
    world.settings = { ...world.settings, beacon_nodes: [] };
    world.computer = { clockMs: -240, memoryMib: 180, sleepMinutes: 20, batteryMinutes: 14 };
  },
  "first-hour": (world: World) => {
    for (const cluster of world.clusters) cluster.activeSinceMs = START_MS - 60 * MINUTE;
  },
  "second-day": (world: World) => {
    for (const cluster of world.clusters) cluster.activeSinceMs = START_MS - 30 * 60 * MINUTE;
  },
  "first-block": (world: World) => {
    for (const cluster of world.clusters) cluster.firstBlockMs = START_MS - MINUTE;
  },
  unsaved: (world: World) => {
    world.backedUp = false;
  },
  asked: (world: World) => {
    for (const cluster of world.clusters)
      cluster.seats = cluster.seats.map((seat) => ({ ...seat, asks_change: seat.number === 1 }));
    ACTS["tomas-dark"](world, START_MS - 3 * 24 * 60 * MINUTE);
  },
  thousands: (world: World) => {
    world.clusters = [
      { ...guild(), validators: Array.from({ length: 3_000 }, (_, index) => String(1_290_000 + index)) },
    ];
    for (const cluster of world.clusters) cluster.hasDuties = false;
  },
  blind: (world: World) => {
    waitsForChain(world, "no beacon node is set");
    world.beacons = [];
  },
  "other-network": (world: World) => {
    waitsForChain(world, "your beacon node is on mainnet, but this cluster is on hoodi");
    world.beacons = world.beacons.map((one) => ({ ...one, state: "other_network" }));
  },
  "second-network": (world: World) => {
    world.leftOut.push({
      folder: "9a51c2e0",
      reason: "your beacon node is on hoodi, but this cluster is on mainnet",
      cluster: "0x9a",
    });
  },
  "on-mainnet": (world: World) => {
    [world.clusters, world.network] = [[], MAINNET];
  },
  "with-options": (world: World) => {
    world.commandLine = ["beacon_nodes", "time_servers", "obol_api", "execution_client"];
    world.settings = { ...world.settings, beacon_nodes: [], execution_client: null };
  },
  queued: (world: World) => {
    world.backedUp = false;
    for (const cluster of world.clusters) cluster.stage = "queued";
  },
  "deposit-announced": (world: World) => {
    queued(world, { kind: "first", validators: 2, amount: "1000000000", whole: false, blind: false });
    for (const cluster of world.clusters) cluster.said = [{ seat: 1, made: false, at_ms: START_MS - 4 * MINUTE }];
  },
  "deposit-settling": (world: World) => {
    queued(world, { kind: "settling", validators: 2 });
    for (const cluster of world.clusters) cluster.queue = { place: 1_204, active_ms: null };
  },
  "deposit-queued": (world: World) => {
    queued(world, { kind: "complete" });
    for (const cluster of world.clusters) cluster.queue = { place: 1_204, active_ms: START_MS + 19 * 24 * 60 * MINUTE };
  },
  "deposit-too-early": (world: World) => {
    queued(world, { kind: "first", validators: 2, amount: "1000000000", whole: false, blind: false });
    for (const cluster of world.clusters) {
      cluster.seats = cluster.seats.map((seat) => (seat.nickname === "Priya" ? { ...seat, chain: "syncing" } : seat));
      cluster.awaySinceMs.set(1, START_MS - 40 * MINUTE);
    }
  },
  "deposit-rest": (world: World) => {
    queued(world, { kind: "rest", validators: 2, amount: "32000000000", missing: "31000000000" });
  },
  "deposit-elsewhere": (world: World) => {
    const [found, planned] = [
      "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359",
      "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed",
    ];
    queued(world, { kind: "elsewhere", validators: 2, found, planned });
    world.alerts.push(
      alert({ code: "other_withdrawal_address", validators: 2, found, planned }, "critical", first(world), START_MS),
    );
  },
  pending: (world: World) => {
    for (const cluster of world.clusters) [cluster.stage, cluster.deposited] = ["queued", true];
  },
  leaving: (world: World) => {
    past(world);
    for (const cluster of world.clusters) {
      cluster.validators.push("1284312", "1284313");
      for (const operator of [1, 4]) signExit(cluster, "1284311", operator);
      for (const operator of [1, 2, 4]) signExit(cluster, "1284312", operator);
      cluster.exits.set("1284313", { operators: [1, 2, 3], stage: "on_chain", refusal: null });
    }
  },
  withdrawing: (world: World) => {
    world.stake.requests = [
      followed(
        1,
        { kind: "withdraw", validator: "1284310", amount: "500000000", target: null },
        "queued",
        START_MS - 95 * MINUTE,
      ),
    ];
  },
  moving: (world: World) => {
    world.stake.requests = [
      followed(1, { kind: "move", validator: SOLO, amount: null, target: "1284310" }, "queued", START_MS - 95 * MINUTE),
    ];
  },
  safe: (world: World) => {
    world.hasSafe = true;
  },
  unannounced: (world: World) => {
    const reason = "Validator 1284311's stake is moving to validator 77, which has a different withdrawal address.";
    world.stake.unannounced = [{ severity: "critical", reason }];
    world.alerts.push(
      alert({ code: "unannounced_request", reason, requests: [] }, "critical", null, START_MS - 9 * MINUTE),
    );
  },
  abandoned: (world: World) => {
    ACTS["maya-dark"](world, START_MS - 40 * 60 * MINUTE);
    ACTS["tomas-dark"](world, START_MS - 26 * 60 * MINUTE);
  },
  "deposit-ready": (world: World) => {
    queued(world, { kind: "first", validators: 2, amount: "1000000000", whole: false, blind: false });
    for (const cluster of world.clusters)
      cluster.seats = cluster.seats.map((seat) => ({ ...seat, lock: "proven", backup: "tested" }));
  },
  "deposit-guest": (world: World) => {
    SCENARIOS["deposit-ready"](world);
  },
  "deposit-fork": (world: World) => {
    SCENARIOS["deposit-ready"](world);
    world.failsForkCheck = true;
  },
  "izar-missing": (world: World) => {
    const notice = { kind: "needs_index", validator: pubkeyOf("1284311"), text: "" } as const;
    world.stake = { ...world.stake, is_after_izar: true, notices: [notice] };
  },
  "deposit-vanished": (world: World) => {
    queued(world, { kind: "vanished" });
  },
  "shared-checklist": (world: World) => {
    shares("deposit")(world);
    for (const { shared } of world.clusters) if (shared !== undefined) shared.hasOpenChecklist = true;
  },
  "shared-trial": shares("trial"),
  "shared-pay": shares("pay"),
  "shared-execute": shares("execute"),
  "shared-unknown": shares("unknown"),
  "shared-claim": shares("claim"),
  "shared-refunded": shares("refunded"),
  "shared-overpaid": shares("overpaid"),
  "shared-unexplained": shares("unexplained"),
  "shared-shortfall": (world: World) => {
    shares("shortfall")(world);
    const kind = { code: "safe_shortfall", reason: SHORTFALL.reason, certain: true } as const;
    for (const { id } of world.clusters) world.alerts.push(alert(kind, "critical", id, START_MS - MINUTE));
  },
  "shared-staking": shares("staking"),
  "shared-signing": shares("signing"),
  "shared-replaced": shares("replaced"),
  "shared-exited": shares("exited"),
  "shared-settling": shares("settling"),
  "shared-dust": shares("dust"),
  "shared-returned": shares("returned"),
  "shared-words": (world: World) => {
    forms(world, { organizer: false, stage: "agreeing", held: true, shares: true });
  },
  lido: (world: World) => {
    queued(world, { kind: "first", validators: 2, amount: "1000000000", whole: false, blind: false });
    for (const cluster of world.clusters)
      cluster.seats = cluster.seats.map((seat) => ({ ...seat, lock: "proven", backup: "tested" }));
    world.hasLido = true;
  },
  fees: (world: World) => {
    past(world);
    const feeProposal = { fee_recipient: "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359", operators: [1, 3] };
    for (const cluster of world.clusters) cluster.feeProposal = feeProposal;
  },
  undisclosed: (world: World) => {
    for (const cluster of world.clusters) cluster.asksDisclosure = true;
  },
  "drill-proposed": (world: World) => {
    drills(world, PROPOSED_DRILL);
  },
  "drill-running": (world: World) => {
    drills(world, CURRENT_DRILL);
  },
  awake: (world: World) => {
    past(world);
    [world.awake, world.computer] = [{ kind: "held" }, { ...FINE, sleepMinutes: 20 }];
  },
  committee: (world: World) => {
    usesSsv(world, {});
    world.plansCommittee = true;
    world.ssvOperator = ssvOperator(null);
    world.operatorKey.tested_ms = START_MS;
  },
  ssv: (world: World) => {
    const terms = {
      operators: ["12", "220", "221", "223"],
      owner: "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed",
      nonce: null,
    };
    const made = created(terms, 2);
    const chain = registrationOf(made.shares, { days: 180, stake_eth: null });
    const checked = { file: made.file, shares: made.shares, remaining: 0, chain };
    usesSsv(world, {
      operators: operatorsOf([12, 13, 220, 221]),
      made,
      checked,
      watched: watchedFor(terms.owner, START_MS - 4 * MINUTE),
    });
  },
  "ssv-low": (world: World) => {
    usesSsv(world, {});
    const owner = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
    const kind = { code: "ssv_balance_low", owner, operators: "12, 220, 221, 223", days: 19 } as const;
    world.alerts.push(alert(kind, "warning", null, START_MS - 90 * MINUTE));
  },
  "ssv-unregistered": (world: World) => {
    usesSsv(world, {});
    world.ssvOperator = ssvOperator(null);
  },
  "ssv-unread": (world: World) => {
    usesSsv(world, {});
    const sentence = "Your node can't read the SSV registry, so it isn't performing any SSV duties.";
    world.ssvOperator = { ...ssvOperator(null), sentence, problem: "the execution client has pruned old event logs" };
  },
  "ssv-operator": (world: World) => {
    usesSsv(world, { operators: operatorsOf([12, 220, 221, 223]) });
    world.clusters = [{ ...friends(), name: "SSV 12, 220, 221 and 1021", isCommittee: true }];
    world.ssvOperator = ssvOperator(1021, 2);
  },
  "ssv-owner": hiresProfessionals,
  "ssv-seatless": (world: World) => {
    hiresProfessionals(world);
    world.clusters = [];
    world.ssvOperator = null;
    world.paidFees = world.paidFees.map((fees) => ({ ...fees, cluster: null, stake_eth: 64 }));
  },
  "paid-back": (world: World) => {
    const address = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
    const paidBack = { gwei: "65000000000", address, at_ms: START_MS, sentence: "65 ETH was paid to 0x5aAe…eAed." };
    world.clusters = [{ ...friends(), stage: "exited", paidBack }];
  },
  "ssv-fee": (world: World) => {
    usesSsv(world, {});
    const operator = ssvOperator(1021);
    const announced = { yearly_fee: "0.0105", from_ms: START_MS + MINUTE, until_ms: START_MS + 3 * MINUTE };
    world.ssvOperator = { ...operator, terms: operator.terms && { ...operator.terms, is_private: false, announced } };
  },
  "ssv-large": (world: World) => {
    usesSsv(world, {});
    const offline: Record<number, number[]> = { 70: [3], 150: [1, 2, 3] };
    world.clusters = Array.from({ length: 200 }, (_, place) => committee(place, offline[place]));
    world.ssvOperator = { ...ssvOperator(1021, 3_000), liquidated: 4 };
    world.operatorKey = { ...world.operatorKey, backed_up_ms: START_MS, tested_ms: START_MS };
  },
  "ssv-outage": (world: World) => {
    usesSsv(world, {});
    const reason = "your operator has no peers. Check your ports and internet connection";
    world.clusters = Array.from({ length: 200 }, (_, place) => committee(place, [1, 2, 3]));
    world.ssvOperator = { ...ssvOperator(1021, 3_000), peers: 0, inbound_peers: 0, part: { kind: "fails", reason } };
    world.alerts = [
      alert({ code: "not_signing", here: 0, needed: 0, missing: [], reason }, "critical", null, START_MS),
    ];
  },
  "ssv-waiting": (world: World) => {
    const error = {
      code: "not_ready" as const,
      message: "Validator 0x8d30…9a87 signed recently.",
      stake: "This step didn't send anything to the chain.",
      remedy: "Permanently stop every client that signs for it, then try again after 14:21.",
      details: null,
    };
    const failed = { task: "make" as const, error, retry_ms: START_MS + 19 * MINUTE, fee_recipient: null };
    usesSsv(world, { failed, opened: { validators: [`0x${"a6".repeat(48)}`], warnings: [], fee_recipient: null } });
  },
  "first-start": (world: World) => {
    lacksClients(world, null);
    world.settings = { ...world.settings, nickname: "" };
    world.backedUp = false;
  },
  "clients-offer": (world: World) => {
    lacksClients(world, null);
  },
  "clients-doubt": (world: World) => {
    lacksClients(world, "doubt");
  },
  "clients-programs": (world: World) => {
    lacksClients(world, "programs");
  },
  "clients-download": (world: World) => {
    waitsForChain(world, "no beacon node is set");
    hasClients(world, "download");
  },
  "clients-checkpoint": (world: World) => {
    lacksClients(world, null);
    hasClients(world, "checkpoint");
  },
  "clients-catching-up": (world: World) => {
    lacksClients(world, null);
    hasClients(world, "catching_up");
  },
  "clients-ready": (world: World) => {
    hasClients(world, "ready").updates = ["Maya is trying Prysm 7.2.2 first. This node will update in about 20 hours."];
  },
  "clients-update": (world: World) => {
    world.clients = patchClient(hasClients(world, "ready"), "execution", {
      update: clientRelease("Geth", "1.17.10", 2),
    });
  },
  "clients-unlisted-option": (world: World) => {
    const reason =
      "Geth 1.17.9 wasn't changed. Geth 1.18.0 doesn't list --pcscdpath in its help. Check the release notes to see whether support was removed or just hidden.";
    world.clients = {
      ...patchClient(hasClients(world, "ready"), "execution", {
        replacement: "Geth 1.18.0",
        remedy: { kind: "proceed" },
      }),
      problems: [{ topic: "version", severity: "warning", reason }],
    };
  },
  "clients-failed-start": (world: World) => {
    lacksClients(world, null);
    const reason = "Reth doesn't start on the node's computer: libc.so.6: version `GLIBC_2.38' not found.";
    world.clients = {
      ...patchClient(runClients(world, "stopped", ["Reth"]), "execution", {
        remedy: { kind: "switch", client: "Nethermind" },
      }),
      sentence: "Hearth needs a decision from you before it starts Reth.",
      problems: [{ topic: "program", severity: "warning", reason }],
    };
  },
  "clients-stopped": (world: World) => {
    hasClients(world, "stopped");
  },
  "clients-removing": (world: World) => {
    lacksClients(world, null);
    hasClients(world, "removing");
  },
  "clients-problem": (world: World) => {
    const clients = hasClients(world, "ready");
    const reason = `41 GiB is free in ${clients.folder}, which will last about 6 days.`;
    world.clients = {
      ...clients,
      free_gib: 41,
      full_in_days: 6,
      confined: false,
      problems: [{ topic: "disk", severity: "critical", reason }],
    };
    world.alerts.push(alert({ code: "clients_disk", reason }, "critical", null, START_MS - 30 * MINUTE));
  },
  slow: (world: World) => {
    world.answerMs = 5_000;
  },
  failing: (world: World) => {
    world.failing = true;
  },
  "cut-off": (world: World) => {
    world.losesServer = true;
  },
  "cut-off-one": (world: World) => {
    world.losesServer = true;
    world.savedServers = ["sam@office", SIGNING_SERVER];
  },
  "older-node": (world: World) => {
    world.mismatch = mismatch("node_too_old");
    world.updates = RELEASE;
  },
  "older-app": (world: World) => {
    world.mismatch = mismatch("program_too_old");
  },
  gone: (world: World) => {
    world.connected = false;
  },
  exported: (world: World) => {
    world.connected = false;
    world.stopReason = "export";
  },
} satisfies Record<string, (world: World) => void>;

export type Scenario = keyof typeof SCENARIOS;

/** Changes while the window is open. */
export const ACTS = {
  "slow-backups": (world: World) => {
    world.late = ["back_up", "practise_restore"];
  },
  "maya-dark": (world: World, nowMs: number) => {
    leave(world, 1, "Maya", nowMs);
  },
  "tomas-dark": (world: World, nowMs: number) => {
    leave(world, 4, "Tomás", nowMs);
  },
  "maya-back": (world: World, nowMs: number) => {
    world.clusters[0]?.awaySinceMs.delete(1);
    end(world, "operator_dark", nowMs);
  },
  "beacon-back": (world: World, nowMs: number) => {
    end(world, "beacon_node_down", nowMs);
  },
  "peer-changes-builders": (world: World) => {
    listBuilders(world, "https://other.example");
  },
  "clients-step": (world: World) => {
    advanceClients(world);
  },
  "shared-step": (world: World) => {
    world.clusters[0]?.shared?.advance();
  },
  "stake-step": (world: World) => {
    advanceRequests(world);
  },
  lose: (world: World) => {
    world.connected = false;
  },
  return: (world: World) => {
    world.connected = true;
    world.mismatch = null;
    world.stopReason = null;
  },
} satisfies Record<string, (world: World, nowMs: number) => void>;

export type Act = keyof typeof ACTS;

function first(world: World): string | null {
  return world.clusters[0]?.id ?? null;
}

function leave(world: World, number: number, name: string, nowMs: number): void {
  const cluster = world.clusters[0];
  if (cluster === undefined) return;
  cluster.awaySinceMs.set(number, nowMs);
  const away = cluster.seats.filter((seat) => cluster.awaySinceMs.has(seat.number));
  const [here, { needed }] = [cluster.seats.length - away.length, cluster];
  const missing = away.map((seat) => seat.nickname ?? `operator ${seat.number}`);
  if (here < needed) {
    world.alerts = [alert({ code: "not_signing", here, needed, missing, reason: null }, "critical", cluster.id, nowMs)];
  } else {
    world.alerts = [alert({ code: "operator_dark", seat: number, name, here, needed }, "critical", cluster.id, nowMs)];
  }
}

/** Ends the alerts of a kind. */
function end(world: World, code: AlertKind["code"], nowMs: number): void {
  const over = world.alerts.filter(({ kind }) => kind.code === code);
  world.alerts = world.alerts.filter(({ kind }) => kind.code !== code);
  world.past.unshift(...over.map((one) => ({ ...one, resolved_ms: nowMs })));
}

/** Adds resolved alerts. */
function past(world: World): void {
  const cluster = first(world);
  const over = (kind: Parameters<typeof alert>[0], beganMin: number, lastedMin: number) => ({
    ...alert(kind, "warning", cluster, START_MS - beganMin * MINUTE),
    resolved_ms: START_MS - (beganMin - lastedMin) * MINUTE,
    cause: "",
  });
  world.past = [
    over({ code: "operator_dark", seat: 4, name: "Tomás", here: 3, needed: 3 }, 26 * 60, 6),
    over({ code: "beacon_node_down", url: "http://127.0.0.1:5052", outdated: false, state: "silent" }, 9 * 24 * 60, 41),
  ];
}

function hiresProfessionals(world: World): void {
  const account = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
  const own = { ...friends(), validators: ["770", "771"], isCommittee: true };
  usesSsv(world, { watched: watchedFor(account, START_MS) });
  world.clusters = [own];
  world.ssvOperator = ssvOperator(223, 2);
  world.paidFees = [
    {
      account,
      operators: [12, 220, 221, 223],
      validators: 2,
      cluster: own.id,
      name: own.name,
      days: 19,
      liquidated: false,
      sentence: "Fees paid for 19 days",
    },
  ];
}
