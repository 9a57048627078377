// The fake node's task list, which a real node sends as part of its status view.
//
// Some of the API's terms: a "seat" is one operator of a cluster, and `dark` means offline for an operator, or not
// signing for a cluster. `refuses` is the reason why this node won't sign. `ownPart` is the state of the node's own SSV
// operator.

import {
  SIGNING_STATES,
  type Alert,
  type ClusterView,
  type KeysReply,
  type NodeView,
  type OperatorKeyFacts,
  type OwnerTask,
  type TaskRank,
  type TaskSubject,
} from "$api";

import { capitalized, names } from "../../lib/format";
import { isAwaited } from "../../screens/exit/exit";
import { isOpen } from "../../model/alerts";
import { clientsOf, isOnTheWay } from "../../model/clients";
import { has } from "../../model/features";
import { leftToDestroy } from "../../model/key-shares";
import { isOnlyOperator, ownPart, withoutCustomers } from "../../model/own-part";
import { missingOperators } from "../../model/share";
import type { Known } from "../../model/verdict/tasks";
import { operatorName, operatorTitle, operatorWaits } from "../../model/words";
import { activation, roughly } from "./activation";
import { nodeCount, nodeText } from "./texts";

/** What the node's task list depends on. */
export type TaskFacts = Known & {
  operatorKey?: OperatorKeyFacts | undefined;
  /** Whether the user has yet to decide if this computer may sleep. */
  asksAwake: boolean;
  /** Whether to prompt the user for answers and backups. The demo doesn't need them. */
  asks: boolean;
};

/**
 * Derives the tasks. Among tasks of the same rank, the more urgent ones come first.
 *
 * This must match `guide/tasks.rs` in hearth-status. Both are tested against that crate's `tests/guide.json`.
 */
export function deriveTasks(known: TaskFacts): OwnerTask[] {
  const { view, forming, asks, asksAwake } = known;

  // If the node's SSV operator has failed, that explains the state of all its committees, so skip them.
  const checkedClusters = withoutCustomers(view).filter(
    (cluster) => ownPart(view).kind !== "fails" || !has(cluster, "operator_key"),
  );
  const tasks = [...checkedClusters.flatMap((cluster) => signingTasks(cluster, known)), ...operatorOutageTasks(view)];
  if (forming !== null) {
    const text =
      forming.plan.name === "" ? nodeText("task.lobbyUnnamed") : nodeText("task.lobby", { name: forming.plan.name });
    tasks.push(task(null, view.clusters.length > 0 ? "warning" : "note", { kind: "lobby" }, text));
  }
  tasks.push(...beaconNodeTasks(view));

  // Any operator can keep requests open, so only the first request goes ahead of the other warnings. The rest are added
  // further down.
  const openRequests = view.clusters.flatMap((cluster) => requestTasks(cluster, known));
  const absences = checkedClusters.flatMap((cluster) => missingOperatorTasks(cluster, known));

  // Changing the operators can be the fix for a critical absence, which makes that request critical too.
  const isRemedy = ({ subject, cluster }: OwnerTask): boolean =>
    subject.kind === "change" && absences.some((one) => one.cluster === cluster && one.rank === "critical");
  tasks.push(
    ...openRequests.slice(0, 1).map((one): OwnerTask => (isRemedy(one) ? { ...one, rank: "critical" } : one)),
    ...absences,
  );

  for (const { severity, cluster, title, kind } of view.alerts.filter(
    (one) => isOpen(one) && !isCoveredByTask(one, view),
  )) {
    const rank = severity === "critical" ? "critical" : "warning";
    tasks.push(task(cluster, rank, { kind: "alert", code: kind.code }, `${title}.`));
  }

  for (const cluster of view.clusters.filter((one) => has(one, "own_validators")))
    tasks.push(...(asks ? keyShareTasks(cluster, known.keys[cluster.id]) : []), ...depositTasks(cluster, known));
  tasks.push(...(asks ? operatorBackupTasks(known) : []), ...openRequests.slice(1));

  if (asks && asksAwake && view.node.awake.kind === "held")
    tasks.push(task(null, "question", { kind: "awake" }, nodeText("task.awake")));
  if (asks && view.clusters.some((cluster) => cluster.asks_disclosure && has(cluster, "disclosure")))
    tasks.push(task(null, "question", { kind: "disclosure" }, nodeText("task.disclosure")));
  return tasks;
}

function task(cluster: string | null, rank: TaskRank, subject: TaskSubject, text: string): OwnerTask {
  return { rank, cluster, text, subject };
}

/** Whether another task already covers this alert. */
function isCoveredByTask(alert: Alert, view: NodeView): boolean {
  const { code } = alert.kind;
  const cluster = view.clusters.find((one) => one.id === alert.cluster);
  if (cluster === undefined)
    return ownPart(view).kind === "fails" && (code === "not_signing" || code === "ssv_registry");
  if (code === "not_signing") return isStopped(cluster);
  return code === "change_requested" || missingOperators(cluster).some(({ number }) => isAbsenceOf(alert, number));
}

function isAbsenceOf({ kind }: Alert, seat: number): boolean {
  return (kind.code === "operator_dark" || kind.code === "operator_not_signing") && kind.seat === seat;
}

/** Whether the whole cluster, or just this node, has stopped signing. */
function isStopped({ health: { flame }, refuses }: ClusterView): boolean {
  return flame === "dark" || (refuses !== null && flame === "needs_you");
}

/** The task for an SSV operator that isn't signing in any of its committees. */
function operatorOutageTasks(view: NodeView): OwnerTask[] {
  const { kind } = ownPart(view);
  const makeTask = (rank: TaskRank, text: string): OwnerTask[] => [task(null, rank, { kind: "own_part" }, text)];
  if (kind === "unregistered") return [];
  if (kind === "fails") return makeTask("critical", nodeText("task.operatorStopped"));
  if (view.health.flame === "dark" && isOnlyOperator(view) && withoutCustomers(view).length === 0)
    return makeTask("critical", view.health.sentence);
  return kind === "works" ? [] : makeTask("wait", nodeText("task.operatorWaits"));
}

/** The task for a cluster that's paused or stopped. */
function signingTasks(cluster: ClusterView, { view, nowMs }: TaskFacts): OwnerTask[] {
  const { id, health, needed } = cluster;
  if (health.sentence === cluster.pause) return [task(id, "wait", { kind: "pause" }, health.sentence)];
  if (!isStopped(cluster)) return [];

  const makeTask = (text: string): OwnerTask[] => [task(id, "critical", { kind: "stopped" }, text)];
  if (cluster.stage !== "active") return makeTask(health.sentence);
  if (cluster.another_signs) return makeTask(nodeText("task.anotherSigns"));
  if (cluster.refuses !== null) {
    const others = cluster.seats.filter(({ me, state }) => !me && SIGNING_STATES.includes(state)).length;

    // Even with enough others online, the same cause may stop them too, such as a slashing.
    const effect =
      health.flame !== "dark" ? "task.pausedRunning" : others >= needed ? "task.pausedOnline" : "task.pausedStopped";
    return makeTask(nodeCount(effect, others, { needed }));
  }

  const missing = missingOperators(cluster).map(operatorName);
  const alert = view.alerts.find((one) => one.kind.code === "not_signing" && one.cluster === id);
  const pastMs = nowMs - (alert?.since_ms ?? nowMs);
  const since = pastMs < 60_000 ? nodeText("task.stopped") : nodeText("task.stoppedSince", { long: roughly(pastMs) });
  return makeTask(missing.length === 0 ? since : `${since} ${nodeText("task.waiting", { names: names(missing) })}`);
}

/** The task for a node that has no usable beacon node. */
function beaconNodeTasks(view: NodeView): OwnerTask[] {
  const { state } = view.node;
  if (state.kind === "starting" && view.beacons.some((one) => one.state === "other_network")) {
    const text = `${capitalized(state.waiting_for)}.`;
    return [task(null, "critical", { kind: "beacon_node" }, text)];
  }

  const clients = clientsOf(view);
  const lacksBeacon = view.clusters.length > 0 && view.beacons.length === 0;
  const waitsForClients = isOnTheWay(clients) && view.beacons.every((one) => one.state !== "ready");
  if (clients !== null && (lacksBeacon || waitsForClients))
    return [task(null, view.clusters.length > 0 ? "warning" : "note", { kind: "clients" }, clients.sentence)];
  return lacksBeacon ? [task(null, "warning", { kind: "beacon_node" }, nodeText("task.noBeaconNode"))] : [];
}

/** One task for each operator whose signatures are missing. */
function missingOperatorTasks(cluster: ClusterView, { view, nowMs }: TaskFacts): OwnerTask[] {
  const { id, stage } = cluster;

  // In this case, the task for the stopped cluster already covers the missing operators.
  if (isStopped(cluster) && cluster.refuses === null) return [];

  return missingOperators(cluster).flatMap((seat) => {
    const alerts = view.alerts.filter((one) => one.cluster === id && isOpen(one) && isAbsenceOf(one, seat.number));
    if (stage === "exited" && alerts.length === 0) return [];

    const name = operatorTitle(seat);
    const makeTask = (rank: TaskRank, text: string): OwnerTask =>
      task(id, rank, { kind: "absent", seat: seat.number }, text);
    if (seat.self_report !== undefined && operatorWaits(seat))
      return makeTask(
        stage === "active" ? "warning" : "note",
        nodeText("absent.reported", { name, report: seat.self_report.text }),
      );

    const rank = alerts.some(({ severity }) => severity === "critical") ? "critical" : "warning";
    if (seat.state !== "dark") return makeTask(rank, nodeText("absent.silent", { name }));
    if (seat.last_seen_ms === null) return makeTask(rank, nodeText("absent.offline", { name }));
    return makeTask(rank, nodeText("task.offlineFor", { name, long: roughly(nowMs - seat.last_seen_ms) }));
  });
}

/** Tasks for decisions that other operators are waiting for: a cluster change, an exit or a new fee recipient. */
function requestTasks({ id, seats, fee_wish }: ClusterView, { view, validators, forming }: TaskFacts): OwnerTask[] {
  const snoozedSeats = view.alerts.flatMap(({ kind, cluster, rests }) =>
    kind.code === "change_requested" && cluster === id && rests !== null ? [kind.seat] : [],
  );
  const asking =
    forming === null ? seats.filter((seat) => seat.asks_change && !snoozedSeats.includes(seat.number)) : [];
  const tasks = asking.map((seat) =>
    task(id, "warning", { kind: "change", seat: seat.number }, nodeText("task.change", { name: operatorTitle(seat) })),
  );

  const exits = validators.filter((one) => one.cluster === id && isAwaited(one, seats)).length;
  if (exits > 0) tasks.push(task(id, "warning", { kind: "exit" }, nodeCount("task.exit", exits)));

  const proposers = seats.filter(({ number }) => fee_wish?.operators.includes(number) ?? false);
  if (proposers.length > 0 && !proposers.some(({ me }) => me)) {
    const text = nodeCount("task.feeRecipient", proposers.length, { names: names(proposers.map(operatorTitle)) });
    tasks.push(task(id, "warning", { kind: "fee_recipient" }, text));
  }
  return tasks;
}

/** The task to back up the SSV operator key, or to test that backup. */
function operatorBackupTasks({ view, operatorKey: key }: TaskFacts): OwnerTask[] {
  // The first condition is also true if there is no key.
  if (key?.tested_ms !== null || ownPart(view).kind === "unregistered") return [];
  if (key.backed_up_ms === null) return [task(null, "warning", { kind: "backup" }, nodeText("task.backUpOperator"))];
  return [task(null, "warning", { kind: "backup_test" }, nodeText("task.testOperatorBackup"))];
}

/** Tasks for key shares that could be lost or misused: a missing or untested backup, or leftover old shares. */
function keyShareTasks({ id, stage }: ClusterView, keys: KeysReply | undefined): OwnerTask[] {
  if (keys === undefined || keys.shares.length === 0 || stage === "exited") return [];
  const tasks: OwnerTask[] = [];
  const add = (subject: TaskSubject, text: string): number => tasks.push(task(id, "warning", subject, text));
  if (keys.switch?.client_has_old === true) add({ kind: "old_shares" }, nodeText("task.clientHasOld"));
  if (keys.practised_ms === null) {
    if (keys.backed_up_ms === null) add({ kind: "backup" }, nodeText("task.backUp"));
    else add({ kind: "backup_test" }, nodeText("task.testBackup"));
  }
  if (keys.earlier.some((one) => leftToDestroy(one) > 0)) add({ kind: "old_shares" }, nodeText("task.oldShares"));
  return tasks;
}

/** The task for a cluster whose validators aren't active yet. */
function depositTasks(cluster: ClusterView, known: TaskFacts): OwnerTask[] {
  if (cluster.stage !== "queued") return [];
  const { state, text } = activation(cluster, known);
  const rank = state === "elsewhere" ? "critical" : "note";
  return [task(cluster.id, rank, { kind: state === "due" ? "deposit" : "activation" }, text)];
}
