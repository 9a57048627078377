import type { Alert, ClusterView, KeysReply, NodeView, OwnerTask, TaskRank, TaskSubject } from "$api";

import { names } from "../../lib/format";
import { count, t } from "../../lib/messages";
import { isAwaited } from "../../screens/exit/exit";
import { isOpen } from "../alerts";
import { clientsOf, isOnTheWay } from "../clients";
import { has } from "../features";
import { earlierIn, leftToDestroy, switchIn } from "../key-shares";
import { isOnlyOperator, ownPart, withoutCustomers } from "../own-part";
import { missingOperators } from "../share";
import { operatorName, operatorTitle, operatorWaits } from "../words";
import { activation, roughly } from "./activation";
import type { Known } from "./tasks";

/**
 * Tasks of a node that sends none. Within a rank, the more urgent one is earlier.
 *
 * Same rules as `guide/tasks.rs` of hearth-status, which has the reasons. Both pass the cases of its `tests/guide.json`.
 */
export function deriveTasks(known: Known): OwnerTask[] {
  const { view, forming, asks, asksAwake } = known;
  const judged = withoutCustomers(view).filter(
    (cluster) => ownPart(view).kind !== "fails" || !has(cluster, "operator_key"),
  );
  const tasks = [...judged.flatMap((cluster) => signing(cluster, known)), ...operatorOutage(view)];
  if (forming !== null) {
    const text = forming.plan.name === "" ? t("plan.busyUnnamed") : t("verdict.forming", { name: forming.plan.name });
    tasks.push(task(null, view.clusters.length > 0 ? "warning" : "note", { kind: "lobby" }, text));
  }
  tasks.push(...chainAccess(view));

  const asked = view.clusters.flatMap((cluster) => requests(cluster, known));
  const absences = judged.flatMap((cluster) => offline(cluster, known));
  const isRemedy = ({ subject, cluster }: OwnerTask): boolean =>
    subject.kind === "change" && absences.some((one) => one.cluster === cluster && one.rank === "critical");
  tasks.push(
    ...asked.slice(0, 1).map((one): OwnerTask => (isRemedy(one) ? { ...one, rank: "critical" } : one)),
    ...absences,
  );
  for (const { severity, cluster, title, kind } of view.alerts.filter((one) => isOpen(one) && !hasTask(one, view))) {
    const rank = severity === "critical" ? "critical" : "warning";
    tasks.push(task(cluster, rank, { kind: "alert", code: kind.code }, `${title}.`));
  }

  for (const cluster of view.clusters.filter((one) => has(one, "own_validators")))
    tasks.push(...(asks ? custody(cluster, known.keys[cluster.id]) : []), ...deposit(cluster, known));
  tasks.push(...(asks ? operatorBackup(known) : []), ...asked.slice(1));
  if (asks && asksAwake && view.node.awake.kind === "held")
    tasks.push(task(null, "question", { kind: "awake" }, t("awake.question")));
  if (asks && view.clusters.some((cluster) => cluster.asks_disclosure && has(cluster, "disclosure")))
    tasks.push(task(null, "question", { kind: "disclosure" }, t("disclosure.askClients")));
  return tasks;
}

function task(cluster: string | null, rank: TaskRank, subject: TaskSubject, text: string): OwnerTask {
  return { rank, cluster, text, subject };
}

function hasTask(alert: Alert, view: NodeView): boolean {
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

function isStopped({ health: { flame }, refuses }: ClusterView): boolean {
  return flame === "dark" || (refuses !== null && flame === "needs_you");
}

function operatorOutage(view: NodeView): OwnerTask[] {
  const { kind } = ownPart(view);
  const says = (rank: TaskRank, text: string): OwnerTask[] => [task(null, rank, { kind: "own_part" }, text)];
  if (kind === "unregistered") return [];
  if (kind === "fails") return says("critical", t("ssvHome.stopped"));
  if (view.health.flame === "dark" && isOnlyOperator(view) && withoutCustomers(view).length === 0)
    return says("critical", view.health.sentence);
  return kind === "works" ? [] : says("wait", t("ssvHome.waits"));
}

function signing(cluster: ClusterView, { view, nowMs }: Known): OwnerTask[] {
  const { id, health, needed } = cluster;
  if (health.sentence === cluster.pause) return [task(id, "wait", { kind: "pause" }, health.sentence)];
  if (!isStopped(cluster)) return [];
  const says = (text: string): OwnerTask[] => [task(id, "critical", { kind: "stopped" }, text)];
  if (cluster.stage !== "active") return says(health.sentence);
  if (cluster.another_signs) return says(t("paused.anotherSigns"));
  if (cluster.refuses !== null) {
    const others = cluster.seats.filter(({ me, state }) => !me && (state === "here" || state === "slow")).length;
    const effect = health.flame !== "dark" ? "paused.running" : others >= needed ? "paused.online" : "paused.stopped";
    return says(count(effect, others, { needed }));
  }
  const missing = missingOperators(cluster).map(operatorName);
  const alert = view.alerts.find((one) => one.kind.code === "not_signing" && one.cluster === id);
  const pastMs = nowMs - (alert?.since_ms ?? nowMs);
  const since = pastMs < 60_000 ? t("stopped.title") : t("stopped.since", { long: roughly(pastMs) });
  return says(missing.length === 0 ? since : `${since} ${t("stopped.waiting", { names: names(missing) })}`);
}

function chainAccess(view: NodeView): OwnerTask[] {
  const { state } = view.node;
  if (state.kind === "starting" && view.beacons.some((one) => one.state === "other_network")) {
    const text = `${state.waiting_for.charAt(0).toUpperCase()}${state.waiting_for.slice(1)}.`;
    return [task(null, "critical", { kind: "beacon_node" }, text)];
  }
  const clients = clientsOf(view);
  const lacksBeacon = view.clusters.length > 0 && view.beacons.length === 0;
  if (clients !== null && (lacksBeacon || (isOnTheWay(clients) && view.beacons.every((one) => one.state !== "ready"))))
    return [task(null, view.clusters.length > 0 ? "warning" : "note", { kind: "clients" }, clients.sentence)];
  return lacksBeacon ? [task(null, "warning", { kind: "beacon_node" }, t("beacons.none"))] : [];
}

function offline(cluster: ClusterView, { view, nowMs }: Known): OwnerTask[] {
  const { id, stage } = cluster;
  if (isStopped(cluster) && cluster.refuses === null) return [];
  return missingOperators(cluster).flatMap((seat) => {
    const alerts = view.alerts.filter((one) => one.cluster === id && isOpen(one) && isAbsenceOf(one, seat.number));
    if (stage === "exited" && alerts.length === 0) return [];
    const name = operatorTitle(seat);
    const says = (rank: TaskRank, text: string): OwnerTask =>
      task(id, rank, { kind: "absent", seat: seat.number }, text);
    if (seat.self_report !== undefined && operatorWaits(seat))
      return says(
        stage === "active" ? "warning" : "note",
        t("operatorState.reported", { name, report: seat.self_report.text }),
      );
    const rank = alerts.some(({ severity }) => severity === "critical") ? "critical" : "warning";
    if (seat.state !== "dark") return says(rank, t("verdict.silent", { name }));
    if (seat.last_seen_ms === null) return says(rank, t("verdict.offline", { name }));
    return says(rank, t("verdict.offlineFor", { name, long: roughly(nowMs - seat.last_seen_ms) }));
  });
}

function requests({ id, seats, fee_wish }: ClusterView, { view, validators, forming }: Known): OwnerTask[] {
  const resting = view.alerts.flatMap(({ kind, cluster, rests }) =>
    kind.code === "change_requested" && cluster === id && rests !== null ? [kind.seat] : [],
  );
  const asking = forming === null ? seats.filter((seat) => seat.asks_change && !resting.includes(seat.number)) : [];
  const tasks = asking.map((seat) =>
    task(id, "warning", { kind: "change", seat: seat.number }, t("verdict.change", { name: operatorTitle(seat) })),
  );
  const exits = validators.filter((one) => one.cluster === id && isAwaited(one, seats)).length;
  if (exits > 0) tasks.push(task(id, "warning", { kind: "exit" }, count("exit.awaited", exits)));
  const proposers = seats.filter(({ number }) => fee_wish?.operators.includes(number) ?? false);
  if (proposers.length > 0 && !proposers.some(({ me }) => me)) {
    const text = count("feeRecipient.others", proposers.length, { names: names(proposers.map(operatorTitle)) });
    tasks.push(task(id, "warning", { kind: "fee_recipient" }, text));
  }
  return tasks;
}

function operatorBackup({ view, operatorKey: key }: Known): OwnerTask[] {
  if (key?.tested_ms !== null || ownPart(view).kind === "unregistered") return [];
  if (key.backed_up_ms === null) return [task(null, "warning", { kind: "backup" }, t("verdict.backUpOperator"))];
  return [task(null, "warning", { kind: "backup_test" }, t("verdict.testOperatorBackup"))];
}

function custody({ id, stage }: ClusterView, keys: KeysReply | undefined): OwnerTask[] {
  if (keys === undefined || keys.shares.length === 0 || stage === "exited") return [];
  const tasks: OwnerTask[] = [];
  const add = (subject: TaskSubject, text: string): number => tasks.push(task(id, "warning", subject, text));
  if (switchIn(keys)?.client_has_old === true) add({ kind: "old_shares" }, t("keySwitch.client"));
  if (keys.practised_ms === null) {
    if (keys.backed_up_ms === null) add({ kind: "backup" }, t("verdict.backUp"));
    else add({ kind: "backup_test" }, t("keys.notTested"));
  }
  if (earlierIn(keys).some((one) => leftToDestroy(one) > 0)) add({ kind: "old_shares" }, t("verdict.oldShares"));
  return tasks;
}

function deposit(cluster: ClusterView, known: Known): OwnerTask[] {
  if (cluster.stage !== "queued") return [];
  const { state, text } = activation(cluster, known);
  const rank = state === "elsewhere" ? "critical" : "note";
  return [task(cluster.id, rank, { kind: state === "due" ? "deposit" : "activation" }, text)];
}
