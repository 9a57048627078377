// A "verdict" is the overall status that screens show for a cluster or for the whole node: a health icon, one sentence,
// and a list of tasks for the user.
//
// The icon is called the flame. `lit` means healthy, `needs_you` that the user has to act, and `ash` unknown.

import type { HealthState, NodeView, TaskRank } from "$api";

import { t } from "../lib/messages";
import type { Route } from "../lib/router";
import { ownPart } from "./own-part";

/**
 * Task ranks, with the most urgent first. A `wait` (a planned wait) and a `note` (progress) aren't problems, and a
 * `question` can be answered at any time.
 */
export const RANKS: readonly TaskRank[] = ["critical", "wait", "warning", "note", "question"];

/** A task's button. It opens a page, copies a text, opens a dialog, switches to another node or cancels a consolidation. */
export type Action = { label: string } & (
  | { route: Route }
  | { copy: string }
  | { dialog: "awake" | "disclosure" }
  | { node: number }
  | { cancels: "consolidation" }
);

/** Something that the user should know or do. `cluster` is `null` if it concerns the computer rather than a cluster. */
export type Task = {
  rank: TaskRank;
  cluster: string | null;
  text: string;
  /** Further details, shown after `text`. */
  more?: string;
  /** Marks tasks about key shares and backups, which get a badge in the sidebar. */
  about?: "backup";
  actions: readonly Action[];
};

export type Verdict = {
  /** The health icon, which is `unlit` if there's no cluster. */
  flame: HealthState | "unlit";
  /** The text of `first`, or otherwise a sentence about the overall health. */
  sentence: string;
  /** Task for the banner; `null` if nothing is amiss, or nothing is known. */
  first: Task | null;
  /** Task for the line below the figures. */
  second: Task | null;
  /** All tasks, with the most urgent first. */
  tasks: readonly Task[];
};

/**
 * Builds the verdict for the cluster `id`, or for all clusters if `id` is `null`. `all` has every task of the node.
 * `view` is `null` while the node isn't responding.
 */
export function verdictOn(view: NodeView | null, all: readonly Task[], id: string | null): Verdict {
  if (view === null) return { flame: "ash", sentence: t("state.notConnected"), first: null, second: null, tasks: [] };
  const { health } = view.clusters.find((cluster) => cluster.id === id) ?? view;

  // Collect the relevant tasks. If they can come from several clusters, say which one each is about.
  const coversSeveralClusters = id === null && view.clusters.length > 1;
  const withClusterName = (task: Task): Task => {
    const affected = coversSeveralClusters ? view.clusters.find((cluster) => cluster.id === task.cluster) : undefined;
    if (affected === undefined) return task;
    return { ...task, text: t("alert.titleOf", { cluster: affected.name, title: task.text }) };
  };
  const tasks = all.filter(({ cluster }) => id === null || cluster === null || cluster === id).map(withClusterName);

  const isSsvOperator = ownPart(view).kind !== "unregistered";
  const isEmpty =
    !isSsvOperator && view.node.state.kind === "running" && view.clusters.length + view.left_out.length === 0;

  // If something is wrong but no task explains it, fall back to the node's own sentence.
  if (health.flame !== "lit" && !isEmpty && tasks.every(({ rank }) => rank === "question")) {
    tasks.push({ rank: "note", cluster: id, text: health.sentence, actions: [] });
  }
  tasks.sort((one, other) => RANKS.indexOf(one.rank) - RANKS.indexOf(other.rank));

  const first = tasks.find(({ rank }) => rank !== "question") ?? null;
  // For the second task, prefer one that isn't critical. The header's bell already counts further critical alerts, but
  // nothing else would lead the user to a less urgent task.
  const actionable = tasks.filter((task) => task !== first && task.actions.length > 0);
  const second = actionable.find(({ rank }) => rank !== "critical") ?? actionable[0] ?? null;

  const hasProblem = first !== null && first.rank !== "note" && first.rank !== "wait";
  const baseFlame = isEmpty ? "unlit" : health.flame;
  const flame = hasProblem && (isEmpty || health.flame === "lit") ? "needs_you" : baseFlame;

  // An SSV operator with customers gets a different "all is well" text, because their committees may be failing.
  const allWellText =
    id === null && view.clusters.some((cluster) => cluster.for_customers) ? t("ssvHome.good") : t("verdict.good");
  const hasSomethingToRun =
    (isSsvOperator && id === null) ||
    view.clusters.some((cluster) => cluster.stage !== "exited" && (id === null || cluster.id === id));
  return { flame, sentence: first?.text ?? (hasSomethingToRun ? allWellText : health.sentence), first, second, tasks };
}
