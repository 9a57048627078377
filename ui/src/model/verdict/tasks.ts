// Prepares the user's task list for display. The node decides which tasks there are, and supplies their rank, sentence
// and subject. This file adds each task's buttons (`actions`) and further details (`more`).

import type { ClusterView, Forming, KeysReply, NodeView, OwnerTask } from "$api";

import { when } from "../../lib/format";
import { count, t } from "../../lib/messages";
import { estimate } from "../../lib/money";
import type { ClusterRoute, Route } from "../../lib/router";
import { queueProgress } from "../../screens/deposit/progress";
import { CLIENTS_TAB } from "../clients";
import { has } from "../features";
import type { NodeEntry } from "../nodes.svelte";
import { lostSince } from "../outage";
import { ownPart } from "../own-part";
import { routeOfStep, setupOf } from "../setup";
import { missingOperators, noteFor } from "../share";
import { ssvRemedy } from "../ssv-alerts";
import type { KnownValidator } from "../validator-names";
import type { Action, Task } from "../verdict";
import type { Owner } from "../withdrawal-owner.svelte";
import { operatorName, operatorWaits } from "../words";

/** Everything that the tasks' buttons and details depend on. */
export type Known = {
  view: NodeView;
  nowMs: number;
  /** The state of each cluster's key shares, by cluster id. */
  keys: Readonly<Record<string, KeysReply>>;
  validators: readonly KnownValidator[];
  /** The cluster that's being set up or changed, if any. */
  forming: Forming | null;
  /** Who owns a cluster's withdrawal address. Without this, it counts as the user's. */
  ownerOf?: (cluster: ClusterView) => Owner;
  /** The seats of a cluster that are the user's own computers. */
  ownSeatsOf?: (cluster: ClusterView) => number[];
  /** The node in the app's list that has a seat, if that's known. */
  nodeOf?: (cluster: ClusterView, seat: number) => Pick<NodeEntry, "id" | "name"> | undefined;
};

/** The fields of a task that the UI adds. It only replaces the rank and text for what the node can't know. */
type Details = Pick<Task, "more" | "about" | "actions"> & Partial<Pick<Task, "rank" | "text">>;

const NO_DETAILS: Details = { actions: [] };

/** Returns the node's tasks in its own order, with buttons and details. */
export function tasksIn(known: Known): Task[] {
  const tasks = known.view.node.tasks ?? [];
  return [
    ...tasks.map((task) => ({ rank: task.rank, cluster: task.cluster, text: task.text, ...details(task, known) })),
    ...known.view.clusters.flatMap((cluster) => ownBackupTasks(cluster, known)),
  ];
}

/**
 * A task for each of the user's other computers that reports having no tested backup. The node can't know that those
 * are the user's to fix. Until the deposit, its setup steps already wait for these backups.
 */
function ownBackupTasks(cluster: ClusterView, { ownSeatsOf, nodeOf }: Known): Task[] {
  if (cluster.stage !== "active" && cluster.stage !== "queued") return [];
  const own = ownSeatsOf?.(cluster) ?? [];
  return cluster.seats
    .filter(({ me, number, backup }) => !me && backup === "missing" && own.includes(number))
    .map((seat) => {
      const node = nodeOf?.(cluster, seat.number);
      return {
        rank: "warning",
        cluster: cluster.id,
        text: t("verdict.ownBackup", { name: operatorName(seat) }),
        more: t("verdict.ownBackupMore"),
        actions: node === undefined ? [] : [{ label: t("ownSeat.switchTo", { name: node.name }), node: node.id }],
      };
    });
}

function details({ subject, rank, cluster: id }: OwnerTask, known: Known): Details {
  const { view } = known;
  const cluster = view.clusters.find((one) => one.id === id);
  const linkTo = (label: string, route: Route): Details => ({ actions: [{ label, route }] });
  const linkToClusterPage = (label: string, name: ClusterRoute["name"]): Details =>
    linkTo(label, { name, cluster: id });

  const setup = setupOf(known.view);
  const isInGuidedSetup = setup?.guided === true && setup.cluster === id;

  switch (subject.kind) {
    case "stopped":
      return cluster === undefined ? NO_DETAILS : stoppedDetails(cluster, known);
    case "own_part":
      return operatorOutageDetails(view, rank === "wait");
    case "lobby":
      return linkTo(t("forming.goThere"), { name: "forming" });
    case "committee":
      return linkTo(t("forming.goThere"), { name: "committee" });
    case "beacon_node":
      return linkTo(t("checks.fixBeacon"), { name: "setup", step: "beacon" });
    case "clients":
      return linkTo(t("ownClients.open"), CLIENTS_TAB);
    case "absent":
      return cluster === undefined ? NO_DETAILS : missingOperatorDetails(cluster, subject.seat, known);
    case "change":
      return linkTo(t("verdict.read"), { name: "request", cluster: id, operator: subject.seat });
    case "exit":
      return linkToClusterPage(t("exit.see"), "exit");
    case "fee_recipient":
      return linkToClusterPage(t("feeRecipient.see"), "manage");
    case "alert": {
      const finalityAlert = view.alerts.find(({ kind }) => kind.code === "no_finality" && kind.code === subject.code);
      const sameKind = view.alerts.filter(
        ({ kind, resolved_ms }) => kind.code === subject.code && resolved_ms === null,
      );
      // If several accounts have this alert, one button can't serve them all. Link to the alerts, which each have one.
      const remedy = sameKind.length === 1 && sameKind[0] !== undefined ? ssvRemedy(sameKind[0].kind) : null;
      return {
        ...(finalityAlert === undefined ? {} : { more: finalityAlert.text }),
        actions: [remedy ?? toAlerts(id)],
      };
    }
    case "backup":
      return {
        ...(isInGuidedSetup
          ? linkTo(t("steps.backup"), routeOfStep("backup", setup))
          : linkToClusterPage(t("steps.backup"), "keys")),
        about: "backup",
      };
    case "backup_test":
      return { ...linkToClusterPage(t("backup.test"), "keys"), about: "backup" };
    case "old_shares":
      return { ...linkToClusterPage(t("paused.see"), "shares"), about: "backup" };
    case "deposit": {
      const owner = cluster === undefined ? "user" : (known.ownerOf?.(cluster) ?? "user");
      if (owner === "other")
        return { ...linkToClusterPage(t("activation.see"), "deposit"), rank: "note", text: t("activation.waiting") };

      // The beacon node doesn't report pending deposits, so a deposit could take weeks to show up.
      const isBlind = cluster?.deposit.step.kind === "first" && cluster.deposit.step.blind;
      return {
        ...linkToClusterPage(t(owner === "user" ? "deposit.title" : "activation.see"), "deposit"),
        ...(isBlind ? { more: t("activation.seen") } : {}),
      };
    }
    case "shared_stake":
      return isInGuidedSetup && setup.next === "deposit"
        ? linkTo(t("forming.goThere"), routeOfStep("deposit", setup))
        : linkToClusterPage(t("shared.see"), "deposit");
    case "activation":
      return {
        ...linkToClusterPage(t("activation.see"), "deposit"),
        ...(cluster === undefined ? {} : activationDetails(cluster, known)),
      };
    case "consolidation":
      return {
        actions: [
          { label: t("stake.action.move"), route: { name: "stake", validator: subject.validator } },
          { label: t("verdict.keepStake"), cancels: "consolidation" },
        ],
      };
    case "stake":
      return linkTo(t(`stake.notice.${subject.notice}`), { name: "stake", validator: subject.validator });
    case "izar":
      return linkTo(t("ready.open"), { name: "ready" });
    case "split":
      return linkToClusterPage(t("alert.openSplit"), "split-key");
    case "step":
      return linkTo(t("verdict.setUp"), routeOfStep(subject.step, setup));
    case "setting":
      return linkTo(t("verdict.openSettings"), { name: "settings", tab: "node", part: "reach" });
    case "awake":
    case "disclosure":
      return { actions: [{ label: t("verdict.decide"), dialog: subject.kind }] };
    // These have no buttons.
    case "selections":
    case "pause":
      return NO_DETAILS;
  }
}

/** Returns when the cluster's first validator activates, or `null` if the chain hasn't scheduled that yet. */
export function scheduledMs({ id }: ClusterView, { validators }: Known): number | null {
  const times = validators.flatMap((one) => (one.cluster === id ? (one.activation_ms ?? []) : []));
  return times.length === 0 ? null : Math.min(...times);
}

function toAlerts(cluster: string | null): Action {
  return { label: t("paused.see"), route: { name: "health", cluster } };
}

/** Details for an SSV operator that isn't signing in any committee. `waits` is true if that's a planned wait. */
function operatorOutageDetails(view: NodeView, waits: boolean): Details {
  const part = ownPart(view);
  const reason = "reason" in part ? { more: t("paused.reason", { reason: part.reason }) } : {};
  if (waits) {
    const pause = view.clusters.find((one) => has(one, "operator_key") && one.pause !== null)?.pause ?? null;
    return { ...(pause === null ? reason : { more: pause }), actions: [] };
  }

  // The alert is only raised after a few minutes. Until then, link to the node's checks, which have advice right away.
  const hasAlert = view.alerts.some(({ cluster, severity }) => cluster === null && severity === "critical");
  const toChecks = { label: t("paused.see"), route: { name: "settings", tab: "node" } } as const;
  return { ...reason, actions: [hasAlert ? toAlerts(null) : toChecks] };
}

/** Details for a cluster in which this node, or every node, has stopped signing. */
function stoppedDetails(cluster: ClusterView, { view, nowMs, ownSeatsOf }: Known): Details {
  const { id, refuses: reason } = cluster;
  const actions = [toAlerts(id)];
  if (cluster.stage !== "active") return { actions };
  if (cluster.another_signs) return { more: t("paused.stopIt"), actions };
  if (reason !== null) return { more: t("paused.reason", { reason }), actions };

  const alert = view.alerts.find((one) => one.kind.code === "not_signing" && one.cluster === id);
  // If the alert suggests an action, the cause is on this computer.
  const localAction = alert?.action ?? null;
  if (localAction !== null) return { more: localAction, actions };

  const lost = alert === undefined ? null : lostSince(alert.since_ms, nowMs, cluster, view.network);
  const cost =
    lost === null || view.network === null ? "" : t("stopped.lost", { amount: estimate(lost, view.network.coin) });
  const { text, check } = noteFor(missingOperators(cluster), cluster, nowMs, ownSeatsOf?.(cluster));
  if (text !== null) actions.unshift({ label: t("note.copy"), copy: text });
  const loss = view.node.lacks_finality ? t("outcome.leak") : cost;
  return { more: sentences(check, loss, t("stopped.oldClient")), actions };
}

/** Details for an operator whose signatures are missing. */
function missingOperatorDetails(
  cluster: ClusterView,
  operator: number,
  { nowMs, forming, keys, ownSeatsOf }: Known,
): Details {
  const { id, stage, health, seats } = cluster;
  const seat = seats.find(({ number }) => number === operator);
  if (seat === undefined || operatorWaits(seat)) return NO_DETAILS;

  const { text, check } = noteFor([seat], cluster, nowMs, ownSeatsOf?.(cluster));
  const toOperators: Action = { label: t("verdict.details"), route: { name: "operators", cluster: id } };
  const actions: Action[] = [text === null ? toOperators : { label: t("note.copy"), copy: text }];
  const isChanging = forming !== null || (keys[id]?.switch ?? null) !== null || seats.some((one) => one.asks_change);
  if (!isChanging && has(cluster, "key_changes"))
    actions.push({ label: t("operators.replace"), route: { name: "change-keys", cluster: id, operator } });

  // While the cluster is signing, add how many more operators may go offline.
  const isSigning = stage === "active" && ["lit", "low", "needs_you"].includes(health.flame);
  const spare = health.spare === 0 ? t("verdict.noSpare") : count("cluster.spare", health.spare);
  const more = sentences(check, isSigning ? spare : null);
  return more === "" ? { actions } : { more, actions };
}

function sentences(...all: (string | null)[]): string {
  return all.filter(Boolean).join(" ");
}

/** For a deposit that's on the chain, gives the activation time, or otherwise its progress in the deposit queue. */
function activationDetails(cluster: ClusterView, known: Known): Pick<Task, "more"> {
  const { step, queue } = cluster.deposit;
  const atMs = step.kind === "complete" ? scheduledMs(cluster, known) : null;
  if (atMs !== null) return { more: t("activation.first", { when: when(atMs, known.nowMs) }) };
  const advances = step.kind === "complete" || (step.kind === "settling" && !known.view.node.lacks_finality);
  return advances && queue !== null ? { more: queueProgress(queue, known.nowMs) } : {};
}
