import type { ClusterView, Forming, KeysReply, NodeView, OperatorKeyFacts, OwnerTask } from "$api";

import { when } from "../../lib/format";
import { count, t } from "../../lib/messages";
import { estimate } from "../../lib/money";
import type { ClusterRoute, Route } from "../../lib/router";
import { queueProgress } from "../../screens/deposit/progress";
import { CLIENTS_TAB } from "../clients";
import { has } from "../features";
import { switchIn } from "../key-shares";
import { lostSince } from "../outage";
import { ownPart } from "../own-part";
import { routeOfStep, setupOf } from "../setup";
import { missingNote, missingOperators } from "../share";
import { ssvRemedy } from "../ssv-alerts";
import type { KnownValidator } from "../validator-names";
import type { Action, Task } from "../verdict";
import { operatorWaits } from "../words";
import { scheduledMs } from "./activation";
import { deriveTasks } from "./earlier-node";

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

/** The window's part of a task. */
type Details = Pick<Task, "more" | "about" | "actions">;

const NONE: Details = { actions: [] };

/** Tasks of a node, in its order and with its sentences. This adds their buttons and details. */
export function tasksIn(known: Known): Task[] {
  const tasks = known.view.node.tasks ?? deriveTasks(known);
  return tasks.map((task) => ({ rank: task.rank, cluster: task.cluster, text: task.text, ...details(task, known) }));
}

function details({ subject, rank, cluster: id }: OwnerTask, known: Known): Details {
  const { view } = known;
  const cluster = view.clusters.find((one) => one.id === id);
  const opens = (label: string, route: Route): Details => ({ actions: [{ label, route }] });
  const page = (label: string, name: ClusterRoute["name"]): Details => opens(label, { name, cluster: id });
  const setup = setupOf(known.view);
  const resumes = setup?.guided === true && setup.cluster === id;
  switch (subject.kind) {
    case "stopped":
      return cluster === undefined ? NONE : stopped(cluster, known);
    case "own_part":
      return operatorOutage(view, rank === "wait");
    case "lobby":
      return opens(t("forming.goThere"), { name: "forming" });
    case "committee":
      return opens(t("forming.goThere"), { name: "committee" });
    case "beacon_node":
      return opens(t("checks.fixBeacon"), { name: "setup", step: "beacon" });
    case "clients":
      return opens(t("ownClients.open"), CLIENTS_TAB);
    case "absent":
      return cluster === undefined ? NONE : absent(cluster, subject.seat, known);
    case "change":
      return opens(t("verdict.read"), { name: "request", cluster: id, operator: subject.seat });
    case "exit":
      return page(t("exit.see"), "exit");
    case "fee_recipient":
      return page(t("feeRecipient.see"), "manage");
    case "alert": {
      const explained = view.alerts.find(({ kind }) => kind.code === "no_finality" && kind.code === subject.code);
      const alike = view.alerts.filter(({ kind, resolved_ms }) => kind.code === subject.code && resolved_ms === null);
      // Several accounts have their buttons on their alerts.
      const remedy = alike.length === 1 && alike[0] !== undefined ? ssvRemedy(alike[0].kind) : null;
      return { ...(explained === undefined ? {} : { more: explained.text }), actions: [remedy ?? toAlerts(id)] };
    }
    case "backup":
      return {
        ...(resumes ? opens(t("steps.backup"), routeOfStep("backup", setup)) : page(t("steps.backup"), "keys")),
        about: "backup",
      };
    case "backup_test":
      return { ...page(t("backup.test"), "keys"), about: "backup" };
    case "old_shares":
      return { ...page(t("paused.see"), "shares"), about: "backup" };
    case "deposit": {
      const isBlind = cluster?.deposit.step.kind === "first" && cluster.deposit.step.blind;
      return { ...page(t("deposit.title"), "deposit"), ...(isBlind ? { more: t("activation.seen") } : {}) };
    }
    case "shared_stake":
      return resumes && setup.next === "deposit"
        ? opens(t("forming.goThere"), routeOfStep("deposit", setup))
        : page(t("shared.see"), "deposit");
    case "activation":
      return { ...page(t("activation.see"), "deposit"), ...(cluster === undefined ? {} : progress(cluster, known)) };
    case "consolidation":
      return {
        actions: [
          { label: t("stake.action.move"), route: { name: "stake", validator: subject.validator } },
          { label: t("verdict.keepStake"), cancels: "consolidation" },
        ],
      };
    case "step":
      return opens(t("verdict.setUp"), routeOfStep(subject.step, setup));
    case "setting":
      return opens(t("verdict.openSettings"), { name: "settings", tab: "node", part: "reach" });
    case "awake":
    case "disclosure":
      return { actions: [{ label: t("verdict.decide"), dialog: subject.kind }] };
    // A later node can have further subjects.
    case "selections":
    case "pause":
    case "unknown":
    default:
      return NONE;
  }
}

function toAlerts(cluster: string | null): Action {
  return { label: t("paused.see"), route: { name: "health", cluster } };
}

function operatorOutage(view: NodeView, waits: boolean): Details {
  const part = ownPart(view);
  const reason = "reason" in part ? { more: t("paused.reason", { reason: part.reason }) } : {};
  if (waits) {
    const pause = view.clusters.find((one) => has(one, "operator_key") && one.pause !== null)?.pause ?? null;
    return { ...(pause === null ? reason : { more: pause }), actions: [] };
  }
  // The alert begins after some minutes. The checks have their advice at once.
  const hasAlert = view.alerts.some(({ cluster, severity }) => cluster === null && severity === "critical");
  const toChecks = { label: t("paused.see"), route: { name: "settings", tab: "node" } } as const;
  return { ...reason, actions: [hasAlert ? toAlerts(null) : toChecks] };
}

function stopped(cluster: ClusterView, { view, nowMs }: Known): Details {
  const { id, refuses: reason } = cluster;
  const actions = [toAlerts(id)];
  if (cluster.stage !== "active") return { actions };
  if (cluster.another_signs) return { more: t("paused.stopIt"), actions };
  if (reason !== null) return { more: t("paused.reason", { reason }), actions };

  const alert = view.alerts.find((one) => one.kind.code === "not_signing" && one.cluster === id);
  // An alert with an action has its cause on this computer.
  const own = alert?.action ?? null;
  if (own !== null) return { more: own, actions };

  const lost = alert === undefined ? null : lostSince(alert.since_ms, nowMs, cluster, view.network);
  const cost =
    lost === null || view.network === null ? "" : t("stopped.lost", { amount: estimate(lost, view.network.coin) });
  const missing = missingOperators(cluster);
  if (missing.length > 0) actions.unshift({ label: t("note.copy"), copy: missingNote(missing, cluster, nowMs) });
  const loss = view.node.lacks_finality ? t("outcome.leak") : cost;
  return { more: `${loss} ${t("stopped.oldClient")}`.trim(), actions };
}

function absent(cluster: ClusterView, operator: number, { nowMs, forming, keys }: Known): Details {
  const { id, stage, health, seats } = cluster;
  const seat = seats.find(({ number }) => number === operator);
  if (seat === undefined || operatorWaits(seat)) return NONE;

  const actions: Action[] = [{ label: t("note.copy"), copy: missingNote([seat], cluster, nowMs) }];
  const isChanging = forming !== null || switchIn(keys[id] ?? {}) !== null || seats.some((one) => one.asks_change);
  if (!isChanging && has(cluster, "key_changes"))
    actions.push({ label: t("operators.replace"), route: { name: "change-keys", cluster: id, operator } });
  if (stage !== "active" || !["lit", "low", "needs_you"].includes(health.flame)) return { actions };
  return { more: health.spare === 0 ? t("verdict.noSpare") : count("cluster.spare", health.spare), actions };
}

/** Place and date of a deposit that the chain has. */
function progress(cluster: ClusterView, known: Known): Pick<Task, "more"> {
  const { step, queue } = cluster.deposit;
  const atMs = step.kind === "complete" ? scheduledMs(cluster, known) : null;
  if (atMs !== null) return { more: t("activation.first", { when: when(atMs, known.nowMs) }) };
  const advances = step.kind === "complete" || (step.kind === "settling" && !known.view.node.lacks_finality);
  return advances && queue !== null ? { more: queueProgress(queue, known.nowMs) } : {};
}
