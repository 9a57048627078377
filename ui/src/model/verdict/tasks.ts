import type { Alert, ClusterView, Forming, KeysReply, NodeView, OperatorKeyFacts } from "$api";

import { ago, howLong, names } from "../../lib/format";
import { count, t } from "../../lib/messages";
import { estimate } from "../../lib/money";
import type { ClusterRoute } from "../../lib/router";
import { isAwaited } from "../../screens/exit/exit";
import { isOpen } from "../alerts";
import { CLIENTS_TAB, clientsOf, isOnTheWay } from "../clients";
import { has } from "../features";
import { earlierIn, leftToDestroy, switchIn } from "../key-shares";
import { lostSince } from "../outage";
import { isOnlyOperator, ownPart, withoutCustomers } from "../own-part";
import { missingNote, missingOperators } from "../share";
import type { KnownValidator } from "../validator-names";
import type { Action, Rank, Task } from "../verdict";
import { operatorName, operatorTitle, operatorWaits } from "../words";
import { nextStep } from "./activation";

/** Everything that the verdict depends on. `asks`: whether the owner is asked for answers and backups, which a demo does not need. */
export type Known = {
  view: NodeView;
  nowMs: number;
  keys: Readonly<Record<string, KeysReply>>;
  operatorKey?: OperatorKeyFacts | undefined;
  validators: readonly KnownValidator[];
  forming: Forming | null;
  asksAwake: boolean;
  asks: boolean;
};

/** Tasks of a node. Within a rank, the more urgent one is earlier. */
export function tasksIn(known: Known): Task[] {
  const { view, forming, asks, asksAwake } = known;
  const own = (rank: Rank, text: string, action: Action): Task => ({ rank, cluster: null, text, actions: [action] });
  const outage = operatorOutage(view);
  // An outage of the operator explains the state of all its committees.
  const judged = withoutCustomers(view).filter(
    (cluster) => ownPart(view).kind !== "fails" || !has(cluster, "operator_key"),
  );
  const tasks = [...judged.flatMap((cluster) => signing(cluster, known)), ...outage];
  if (forming !== null) {
    const text = forming.plan.name === "" ? t("plan.busyUnnamed") : t("verdict.forming", { name: forming.plan.name });
    tasks.push(
      own(view.clusters.length > 0 ? "warning" : "note", text, {
        label: t("forming.goThere"),
        route: { name: "forming" },
      }),
    );
  }
  const choose = { label: t("checks.fixBeacon"), route: { name: "setup", step: "beacon" } } as const;
  const { state } = view.node;
  const clients = clientsOf(view);
  const lacksBeacon = view.clusters.length > 0 && view.beacons.length === 0;
  if (state.kind === "starting" && view.beacons.some((one) => one.state === "other_network")) {
    tasks.push(own("critical", `${state.waiting_for.charAt(0).toUpperCase()}${state.waiting_for.slice(1)}.`, choose));
  } else if (
    clients !== null &&
    (lacksBeacon || (isOnTheWay(clients) && view.beacons.every((one) => one.state !== "ready")))
  ) {
    tasks.push(
      own(view.clusters.length > 0 ? "warning" : "note", clients.sentence, {
        label: t("ownClients.open"),
        route: CLIENTS_TAB,
      }),
    );
  } else if (lacksBeacon) {
    tasks.push(own("warning", t("beacons.none"), choose));
  }
  // Any operator can keep requests open, so they get only one place before the other warnings.
  const asked = view.clusters.flatMap((cluster) => requests(cluster, known));
  const absences = judged.flatMap((cluster) => offline(cluster, known));
  // A change can be the remedy for an absence, so its request is as urgent.
  const isRemedy = ({ about, cluster }: Task): boolean =>
    about === "change" && absences.some((one) => one.cluster === cluster && one.rank === "critical");
  tasks.push(
    ...asked.slice(0, 1).map((task): Task => (isRemedy(task) ? { ...task, rank: "critical" } : task)),
    ...absences,
  );
  for (const alert of view.alerts.filter((one) => isOpen(one) && !hasTask(one, known))) {
    const { severity, cluster, title } = alert;
    tasks.push({
      rank: severity === "critical" ? "critical" : "warning",
      cluster,
      text: `${title}.`,
      ...(alert.kind.code === "no_finality" ? { more: alert.text } : {}),
      actions: [toAlerts(cluster)],
    });
  }
  tasks.push(
    ...view.clusters
      .filter((cluster) => has(cluster, "own_validators"))
      .flatMap((cluster) => [...(asks ? custody(cluster, known.keys[cluster.id]) : []), ...nextStep(cluster, known)]),
    ...(asks ? operatorBackup(known) : []),
    ...asked.slice(1),
  );
  if (asks && asksAwake && view.node.awake.kind === "held")
    tasks.push(own("question", t("awake.question"), { label: t("verdict.decide"), dialog: "awake" }));
  if (asks && view.clusters.some((cluster) => cluster.asks_disclosure && has(cluster, "disclosure"))) {
    tasks.push(own("question", t("disclosure.askClients"), { label: t("verdict.decide"), dialog: "disclosure" }));
  }
  return tasks;
}

/** Whether another task says the same as an alert, with names and better buttons. */
function hasTask({ kind, cluster: id }: Alert, { view }: Known): boolean {
  const cluster = view.clusters.find((one) => one.id === id);
  if (cluster === undefined)
    return ownPart(view).kind === "fails" && (kind.code === "not_signing" || kind.code === "ssv_registry");
  if (kind.code === "operator_dark" || kind.code === "operator_not_signing")
    return missingOperators(cluster).some(({ number }) => number === kind.seat);
  return kind.code === "not_signing" ? isSilent(cluster) : kind.code === "change_requested";
}

function isSilent({ health: { flame }, refuses }: ClusterView): boolean {
  return flame === "dark" || (refuses !== null && flame === "needs_you");
}

function toAlerts(cluster: string | null): Action {
  return { label: t("paused.see"), route: { name: "health", cluster } };
}

function opens(label: string, name: ClusterRoute["name"], { id }: ClusterView, operator?: number): Action {
  return { label, route: { name, cluster: id, ...(operator === undefined ? {} : { operator }) } };
}

/** The operator signs in none of its committees. */
function operatorOutage(view: NodeView): Task[] {
  const part = ownPart(view);
  // The alert begins after some minutes. The checks have their advice at once.
  const hasAlert = view.alerts.some(({ cluster, severity }) => cluster === null && severity === "critical");
  const toChecks = { label: t("paused.see"), route: { name: "settings", tab: "node" } } as const;
  const critical = { rank: "critical", cluster: null, actions: [hasAlert ? toAlerts(null) : toChecks] } as const;
  if (part.kind === "unregistered") return [];
  if (part.kind === "fails")
    return [{ ...critical, text: t("ssvHome.stopped"), more: t("paused.reason", { reason: part.reason }) }];
  if (view.health.flame === "dark" && isOnlyOperator(view) && withoutCustomers(view).length === 0)
    return [{ ...critical, text: view.health.sentence }];
  if (part.kind === "works") return [];
  return [
    {
      rank: "wait",
      cluster: null,
      text: t("ssvHome.waits"),
      more:
        view.clusters.find((one) => has(one, "operator_key") && one.pause !== null)?.pause ??
        t("paused.reason", { reason: part.reason }),
      actions: [],
    },
  ];
}

/** This node or the whole cluster does not sign. */
function signing(cluster: ClusterView, { view, nowMs }: Known): Task[] {
  if (cluster.health.sentence === cluster.pause)
    return [{ rank: "wait", cluster: cluster.id, text: cluster.pause, actions: [] }];
  if (!isSilent(cluster)) return [];
  const { id, refuses: reason, health, needed } = cluster;
  const task = { rank: "critical", cluster: id, actions: [toAlerts(id)] } as const;
  if (cluster.stage !== "active") return [{ ...task, text: health.sentence }];
  if (cluster.another_signs) return [{ ...task, text: t("paused.anotherSigns"), more: t("paused.stopIt") }];
  if (reason !== null) {
    const others = cluster.seats.filter(({ me, state }) => !me && (state === "here" || state === "slow")).length;
    // The cause may stop the other operators as well, such as a slashing.
    const effect = health.flame !== "dark" ? "paused.running" : others >= needed ? "paused.online" : "paused.stopped";
    return [{ ...task, text: count(effect, others, { needed }), more: t("paused.reason", { reason }) }];
  }
  const [missing, alert] = [
    missingOperators(cluster),
    view.alerts.find((one) => one.kind.code === "not_signing" && one.cluster === id),
  ];
  const lost = alert === undefined ? null : lostSince(alert.since_ms, nowMs, cluster, view.network);
  const since = alert === undefined ? t("stopped.title") : t("stopped.since", { ago: ago(alert.since_ms, nowMs) });
  const text =
    missing.length === 0 ? since : `${since} ${t("stopped.waiting", { names: names(missing.map(operatorName)) })}`;
  const cost =
    lost === null || view.network === null ? "" : t("stopped.lost", { amount: estimate(lost, view.network.coin) });
  const risk = view.node.lacks_finality ? t("outcome.leak") : `${cost} ${t("stopped.cost")}`.trim();
  // An alert with an action has its cause on this computer.
  const own = alert?.action ?? null;
  const write =
    own === null && missing.length > 0 ? [{ label: t("note.copy"), copy: missingNote(missing, cluster, nowMs) }] : [];
  return [{ ...task, text, more: own ?? risk, actions: [...write, ...task.actions] }];
}

/** Operators whose signatures are missing. */
function offline(cluster: ClusterView, { view, nowMs, forming, keys }: Known): Task[] {
  const { id, stage, health } = cluster;
  if (isSilent(cluster) && cluster.refuses === null) return [];
  const spare = health.spare === 0 ? t("verdict.noSpare") : count("cluster.spare", health.spare);
  const isChanging =
    forming !== null || switchIn(keys[id] ?? {}) !== null || cluster.seats.some((seat) => seat.asks_change);
  return missingOperators(cluster).flatMap((seat): Task[] => {
    const alerts = view.alerts.filter(
      (one) => one.cluster === id && "seat" in one.kind && one.kind.seat === seat.number && isOpen(one),
    );
    if (stage === "exited" && alerts.length === 0) return [];
    const [name, { last_seen_ms: seenMs }] = [operatorTitle(seat), seat];
    if (seat.self_report !== undefined && operatorWaits(seat)) {
      const text = t("operatorState.reported", { name, report: seat.self_report.text });
      return [{ rank: stage === "active" ? "warning" : "note", cluster: id, text, actions: [] }];
    }
    const away =
      seenMs === null
        ? t("verdict.offline", { name })
        : t("verdict.offlineFor", { name, long: howLong(Math.max(60_000, nowMs - seenMs)) });
    return [
      {
        rank: alerts.some(({ severity }) => severity === "critical") ? "critical" : "warning",
        cluster: id,
        text: seat.state === "dark" ? away : t("verdict.silent", { name }),
        ...(stage === "active" && ["lit", "low", "needs_you"].includes(health.flame) ? { more: spare } : {}),
        actions: [
          { label: t("note.copy"), copy: missingNote([seat], cluster, nowMs) },
          ...(isChanging || !has(cluster, "key_changes")
            ? []
            : [opens(t("operators.replace"), "change-keys", cluster, seat.number)]),
        ],
      },
    ];
  });
}

/** Decisions for which other operators wait. */
function requests(cluster: ClusterView, { view, validators, forming }: Known): Task[] {
  const task = (text: string, action: Action): Task => ({
    rank: "warning",
    cluster: cluster.id,
    text,
    actions: [action],
  });
  const resting = view.alerts.flatMap(({ kind, cluster: id, rests }) =>
    kind.code === "change_requested" && id === cluster.id && rests !== null ? [kind.seat] : [],
  );
  const asking =
    forming === null ? cluster.seats.filter((seat) => seat.asks_change && !resting.includes(seat.number)) : [];
  const tasks = asking.map((seat): Task => ({
    ...task(
      t("verdict.change", { name: operatorTitle(seat) }),
      opens(t("verdict.read"), "request", cluster, seat.number),
    ),
    about: "change",
  }));
  const exits = validators.filter((one) => one.cluster === cluster.id && isAwaited(one, cluster.seats)).length;
  if (exits > 0) tasks.push(task(count("exit.awaited", exits), opens(t("exit.see"), "exit", cluster)));
  const proposers = cluster.seats.filter(({ number }) => cluster.fee_wish?.operators.includes(number) ?? false);
  if (proposers.length > 0 && !proposers.some(({ me }) => me)) {
    tasks.push(
      task(
        count("feeRecipient.others", proposers.length, { names: names(proposers.map(operatorTitle)) }),
        opens(t("feeRecipient.see"), "manage", cluster),
      ),
    );
  }
  return tasks;
}

/** The operator key has no tested backup. */
function operatorBackup({ view, operatorKey: key }: Known): Task[] {
  // Before the registration, a new key can replace it.
  if (key === undefined || ownPart(view).kind === "unregistered") return [];
  const route = { name: "keys", cluster: null } as const;
  const task = { rank: "warning", cluster: null, about: "backup" } as const;
  if (key.backed_up_ms === null)
    return [{ ...task, text: t("verdict.backUpOperator"), actions: [{ label: t("steps.backup"), route }] }];
  if (key.tested_ms === null)
    return [{ ...task, text: t("verdict.testOperatorBackup"), actions: [{ label: t("backup.test"), route }] }];
  return [];
}

/** Key shares that could be lost, or misused. */
function custody(cluster: ClusterView, keys: KeysReply | undefined): Task[] {
  if (keys === undefined || keys.shares.length === 0 || cluster.stage === "exited") return [];
  const task = (text: string, action: Action): Task => ({
    rank: "warning",
    cluster: cluster.id,
    text,
    about: "backup",
    actions: [action],
  });
  const [tasks, see] = [[] as Task[], opens(t("paused.see"), "shares", cluster)];
  if (switchIn(keys)?.client_has_old === true) tasks.push(task(t("keySwitch.client"), see));
  if (keys.backed_up_ms === null) tasks.push(task(t("verdict.backUp"), opens(t("steps.backup"), "keys", cluster)));
  else if (keys.practised_ms === null) tasks.push(task(t("keys.notTested"), opens(t("backup.test"), "keys", cluster)));
  if (earlierIn(keys).some((one) => leftToDestroy(one) > 0)) tasks.push(task(t("verdict.oldShares"), see));
  return tasks;
}
