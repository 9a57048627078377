import type { HealthState, NodeView, TaskRank } from "$api";

import { t } from "../lib/messages";
import type { Route } from "../lib/router";
import { ownPart } from "./own-part";

/** Ranks of tasks, the most urgent first. A planned wait and a note are no faults, and a question can wait. */
export const RANKS: readonly TaskRank[] = ["critical", "wait", "warning", "note", "question"];

export type Action = { label: string } & (
  { route: Route } | { copy: string } | { dialog: "awake" | "disclosure" } | { cancels: "consolidation" }
);

/** Something that the owner should know or do. `cluster`: the one that it is about; `null` for the computer. */
export type Task = {
  rank: TaskRank;
  cluster: string | null;
  text: string;
  more?: string;
  about?: "backup";
  actions: readonly Action[];
};

export type Verdict = {
  /** `unlit`: there is no cluster. */
  flame: HealthState | "unlit";
  /** The first task, or that all is well. */
  sentence: string;
  /** Task for the banner; `null` if nothing is amiss, or nothing is known. */
  first: Task | null;
  /** Task for the line below the figures. */
  second: Task | null;
  /** The most urgent first. */
  tasks: readonly Task[];
};

/** Verdict on a cluster, or on all. `view` is `null` while the node does not respond. */
export function verdictOn(view: NodeView | null, all: readonly Task[], id: string | null): Verdict {
  if (view === null) return { flame: "ash", sentence: t("state.notConnected"), first: null, second: null, tasks: [] };
  const { health } = view.clusters.find((cluster) => cluster.id === id) ?? view;
  const named = (task: Task): Task => {
    const of =
      id === null && view.clusters.length > 1
        ? view.clusters.find((cluster) => cluster.id === task.cluster)
        : undefined;
    return of === undefined ? task : { ...task, text: t("alert.titleOf", { cluster: of.name, title: task.text }) };
  };
  const tasks = all.filter(({ cluster }) => id === null || cluster === null || cluster === id).map(named);
  const isOperator = ownPart(view).kind !== "unregistered";
  const isEmpty =
    !isOperator && view.node.state.kind === "running" && view.clusters.length + view.left_out.length === 0;
  if (health.flame !== "lit" && !isEmpty && tasks.every(({ rank }) => rank === "question")) {
    tasks.push({ rank: "note", cluster: id, text: health.sentence, actions: [] });
  }
  tasks.sort((one, other) => RANKS.indexOf(one.rank) - RANKS.indexOf(other.rank));
  const first = tasks.find(({ rank }) => rank !== "question") ?? null;
  // The bell counts further critical alerts. Nothing else would lead to a task of a lower rank.
  const rest = tasks.filter((task) => task !== first && task.actions.length > 0);
  const second = rest.find(({ rank }) => rank !== "critical") ?? rest[0] ?? null;
  const isAmiss = first !== null && first.rank !== "note" && first.rank !== "wait";
  const flame = isAmiss && (isEmpty || health.flame === "lit") ? "needs_you" : isEmpty ? "unlit" : health.flame;
  // Committees of customers may fail meanwhile.
  const good =
    id === null && view.clusters.some((cluster) => cluster.for_customers) ? t("ssvHome.good") : t("verdict.good");
  const isWell =
    (isOperator && id === null) ||
    view.clusters.some((cluster) => cluster.stage !== "exited" && (id === null || cluster.id === id));
  return { flame, sentence: first?.text ?? (isWell ? good : health.sentence), first, second, tasks };
}
