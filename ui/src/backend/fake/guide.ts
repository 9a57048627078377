import type {
  AfterReboot,
  Committee,
  Delivery,
  NodeView,
  OwnerTask,
  SetupStep,
  SetupStepKind,
  SetupStepState,
} from "$api";

import { clientsOf } from "../../model/clients";
import { RANKS } from "../../model/verdict";
import { progress } from "./progress";
import { resultOf, type Gap } from "./rules";
import { sharedTasks } from "./shared-stake";
import { deriveTasks, type TaskFacts } from "./tasks";

export type GuideFacts = TaskFacts & {
  isPractice: boolean;
  hasName: boolean;
  /** Latest message of each notification channel. */
  deliveries: readonly (Delivery | null)[];
  afterReboot: AfterReboot;
  skipped: readonly SetupStepKind[];
  consolidation: string | null;
  /** Committee before its first duty. */
  committee?: Committee | null;
};

type ComputerStep = { step: SetupStep; tasks: OwnerTask[]; isNext: boolean };

/** View with steps and tasks. It joins the results for the cluster with those for each step about the computer. */
export function guided(all: GuideFacts): NodeView {
  // The fake node opens a cluster as soon as it is formed.
  const facts = { ...all, forming: all.forming?.stage === "formed" ? null : all.forming };
  const derived = deriveTasks(facts);
  const { tasks: ofSetup, ...setup } = progress(facts, facts.committee ?? null);
  const computer = computerSteps(facts, setup.guided, [...ofSetup, ...derived]);

  const order = resultOf("order", {});
  const steps = [...setup.steps, ...computer.map((one) => one.step)];
  steps.sort((one, other) => order.indexOf(one.kind) - order.indexOf(other.kind));
  const candidates = [setup.next, ...computer.filter(({ isNext }) => isNext).map((one) => one.step.kind)];
  const next = order.find((kind) => candidates.includes(kind)) ?? null;

  const shared = facts.view.clusters.flatMap((one) => (one.shared ? sharedTasks(one.id, one.shared) : []));
  const usual = merged(ofSetup, derived).filter(({ subject }) => shared.length === 0 || subject.kind !== "deposit");
  const tasks = [...usual, ...shared, ...consolidation(facts), ...computer.flatMap((one) => one.tasks)];
  tasks.sort((one, other) => RANKS.indexOf(one.rank) - RANKS.indexOf(other.rank));
  return { ...facts.view, node: { ...facts.view.node, setup: { ...setup, steps, next }, tasks } };
}

export function step(kind: SetupStepKind, state: SetupStepState, text = ""): SetupStep {
  return { ...resultOf("step", { kind }), state, text };
}

/** A recorded task takes the place of the derived one with its subject. */
function merged(recorded: readonly OwnerTask[], derived: readonly OwnerTask[]): OwnerTask[] {
  const tasks = derived.map(
    (task) => recorded.find((one) => one.subject.kind === task.subject.kind && one.cluster === task.cluster) ?? task,
  );
  return [...recorded.filter((one) => !tasks.includes(one)), ...tasks];
}

function consolidation(facts: GuideFacts): OwnerTask[] {
  const validator = facts.consolidation;
  return validator === null ? [] : [resultOf("consolidation", { seat: seat(facts) }, { validator })];
}

/** Where this node has a seat. */
function seat({ view, forming, committee }: GuideFacts): string {
  if (forming?.stage === "ceremony") return "ceremony";
  if (view.clusters.length > 0) return view.health.flame === "lit" ? "healthy_cluster" : "unhealthy_cluster";
  return forming || committee ? "lobby" : "none";
}

function computerSteps(facts: GuideFacts, isGuided: boolean, otherTasks: readonly OwnerTask[]): ComputerStep[] {
  const { view, afterReboot, skipped } = facts;
  const hasTask = otherTasks.some(({ subject }) => ["clients", "beacon_node", "committee"].includes(subject.kind));
  const steps: [Gap, SetupStep][] = [
    ["name", name(facts)],
    [hasTask ? "clients_with_task" : "clients", clients(view)],
    [
      afterReboot === "unknown" ? "boot_unknown" : "boot",
      resultOf("step", { kind: "boot", after_reboot: afterReboot }),
    ],
    ["phone", phone(facts)],
  ];
  const situation = { guided: isGuided, seat: seat(facts), practice: facts.isPractice };
  return steps.flatMap(([gap, one]): ComputerStep[] => {
    const effect = resultOf("gaps", { ...situation, skipped: skipped.includes(one.kind) })[gap];
    if (effect === undefined) return [];
    if (one.state !== "open") return [{ step: one, tasks: [], isNext: false }];
    const { state, rank, next } = effect;
    const task = { cluster: null, text: one.text, subject: { kind: "step", step: one.kind } } as const;
    return [{ step: { ...one, state }, tasks: rank === null ? [] : [{ ...task, rank }], isNext: next }];
  });
}

function name({ hasName, forming, view }: GuideFacts): SetupStep {
  const inClusters = view.clusters.flatMap(({ seats }) => seats.filter(({ me }) => me));
  const seats = [...inClusters, ...(forming?.seats.filter(({ number }) => number === forming.me) ?? [])];
  const isNamed = hasName || seats.some(({ nickname }) => (nickname ?? "") !== "");
  return resultOf("step", { kind: "name", has_name: isNamed });
}

function clients(view: NodeView): SetupStep {
  const own = clientsOf(view);
  const beacons = distinct(view.beacons.map(({ state }) => state));
  return resultOf("step", { kind: "clients", beacons, clients: own?.stage }, { sentence: own?.sentence });
}

function phone({ deliveries }: GuideFacts): SetupStep {
  const results = deliveries.map((last) => (typeof last?.error === "string" ? "failed" : "sent"));
  return resultOf("step", { kind: "phone", deliveries: distinct(results) });
}

function distinct(values: readonly string[]): string[] {
  return [...new Set(values)].sort();
}
