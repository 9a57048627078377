import type {
  AfterReboot,
  ClusterView,
  Committee,
  Delivery,
  Forming,
  FormingSeat,
  NodeView,
  OwnerTask,
  SetupStep,
  SetupStepKind,
  SetupStepState,
  SetupView,
} from "$api";

import texts from "../../../messages/en.node.json";
import { names } from "../../lib/format";
import { clientsOf } from "../../model/clients";
import { has } from "../../model/features";
import { RANKS } from "../../model/verdict";
import { activation } from "../../model/verdict/activation";
import { deriveTasks } from "../../model/verdict/earlier-node";
import type { Known } from "../../model/verdict/tasks";
import { operatorName } from "../../model/words";
import { announcements } from "../../screens/deposit/deposit";
import { preventsDeposit } from "../../screens/deposit/progress";
import { resultOf } from "./rules";

export type GuideFacts = Known & {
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

const ORDER: readonly SetupStepKind[] = [
  "name",
  "plan",
  "clients",
  "boot",
  "phone",
  "operator_key",
  "invite",
  "words",
  "seats",
  "operators",
  "keys",
  "backup",
  "registration",
  "deposit",
  "first_duty",
];
const OF_CLUSTER: readonly SetupStepKind[] = ["plan", "invite", "words", "keys", "backup", "deposit", "first_duty"];

/** View with steps and tasks, as `guide.rs` of hearth-status decides them. Both pass the cases of its `tests/guide.json`. */
export function guided(all: GuideFacts): NodeView {
  const facts = { ...all, forming: all.forming?.stage === "formed" ? null : all.forming };
  const setup = setupIn(facts);
  return { ...facts.view, node: { ...facts.view.node, setup, tasks: tasksWith(setup, facts) } };
}

function tasksWith(setup: SetupView, facts: GuideFacts): OwnerTask[] {
  const awaited = setup.steps.find(({ state }) => state === "waiting");
  const tasks = deriveTasks(facts).map((task): OwnerTask => {
    const isOfSetup = ["lobby", "deposit"].includes(task.subject.kind) && task.cluster === setup.cluster;
    return isOfSetup && awaited !== undefined ? { ...task, text: `${task.text} ${awaited.text}` } : task;
  });
  const reminder = facts.view.clusters.length === 0 || facts.view.health.flame === "lit" ? "note" : "question";
  const validator = facts.consolidation;
  if (validator !== null) {
    const text = texts["task.consolidation"].replace("{validator}", validator);
    tasks.push({ rank: reminder, cluster: null, text, subject: { kind: "consolidation", validator } });
  }
  const due = facts.committee?.steps.find(({ state }) => state !== "done");
  if (due !== undefined) tasks.push({ rank: "note", cluster: null, text: due.text, subject: { kind: "committee" } });
  const matters = !setup.guided || facts.view.clusters.length > 0 || facts.forming !== null;
  const clientsHaveTask =
    !setup.guided || tasks.some(({ subject }) => ["clients", "beacon_node"].includes(subject.kind));
  for (const { kind, state, text } of setup.steps.filter((one) => one.can_skip && matters)) {
    if ((state !== "open" && state !== "skipped") || (kind === "clients" && clientsHaveTask)) continue;
    const rank = state === "open" && setup.guided ? reminder : "question";
    tasks.push({ rank, cluster: null, text, subject: { kind: "step", step: kind } });
  }
  return tasks.sort((one, other) => RANKS.indexOf(one.rank) - RANKS.indexOf(other.rank));
}

function setupIn(facts: GuideFacts): SetupView {
  const { view, skipped, committee = null } = facts;
  const own = view.clusters.filter((one) => has(one, "own_validators"));
  const isNew =
    (committee !== null || view.node.ssv_operator === undefined) && view.left_out.length === 0 && !own.some(hasBegun);
  const living = own.filter(({ stage }) => stage !== "exited");
  const forming = facts.forming?.change?.is_newcomer === false ? null : facts.forming;
  const cluster = forming === null ? (living.find((one) => !hasBegun(one)) ?? living[0]) : undefined;

  const all = [clients(view)];
  if (isNew || skipped.includes("name")) all.push(name(facts));
  if (!facts.isPractice) all.push(phone(facts));
  if (!facts.isPractice && (isNew || facts.afterReboot !== "unknown"))
    all.push(resultOf("step", { kind: "boot", after_reboot: facts.afterReboot }));
  if (committee !== null) all.push(...committee.steps);
  else if (forming !== null) {
    const hasStake = forming.change !== null || forming.plan.split.length > 0;
    all.push(...around(inLobby(forming)).filter(({ kind }) => !hasStake || kind !== "deposit"));
  } else if (cluster !== undefined) {
    const saved = backup(cluster, facts);
    const isBackedUp = saved.every(({ state }) => state === "done");
    all.push(...around(onChain(cluster, facts, isBackedUp)).filter(({ kind }) => kind !== "backup"), ...saved);
  } else if (isNew) all.push(...around(step("plan", "open", texts["step.plan.open"])));

  const steps = all
    .map((one): SetupStep => (one.state === "open" && skipped.includes(one.kind) ? { ...one, state: "skipped" } : one))
    .sort((one, other) => ORDER.indexOf(one.kind) - ORDER.indexOf(other.kind));
  const open = steps.find(({ state }) => state === "open" && isNew && facts.forming?.stage !== "ceremony");
  const current = steps.find(({ can_skip, state }) => !can_skip && state !== "done" && state !== "later");
  return {
    steps,
    next: (open ?? current)?.kind ?? null,
    guided: isNew,
    cluster: cluster?.id ?? null,
    ...(committee && { committee: true }),
  };
}

export function step(kind: SetupStepKind, state: SetupStepState, text = ""): SetupStep {
  return { ...resultOf("step", { kind }), state, text };
}

function waiting(kind: SetupStepKind, text: string, awaited: string[]): SetupStep {
  return { ...step(kind, "waiting", text.replace("{names}", names(awaited))), waiting_for: awaited };
}

function around(current: SetupStep): SetupStep[] {
  const at = OF_CLUSTER.indexOf(current.kind);
  return OF_CLUSTER.map((kind, index) => (index === at ? current : step(kind, index < at ? "done" : "later")));
}

function hasBegun({ stage, strip, effectiveness }: ClusterView): boolean {
  return stage === "unknown" ? strip.length > 0 || effectiveness.month !== null : stage !== "queued";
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

function inLobby({ stage, seats, me }: Forming): SetupStep {
  const others = (isAwaited: (seat: FormingSeat) => boolean): string[] =>
    seats
      .filter((seat) => seat.number !== me && !seat.named && isAwaited(seat))
      .map(({ nickname, number }) => (nickname === "" ? `operator ${number}` : nickname));
  const own = seats.find(({ number }) => number === me);
  if (stage === "defining") return step("plan", "open", texts["step.plan.definition"]);
  if (stage === "refused") return step("invite", "open", texts["step.invite.refused"]);
  if (stage === "ceremony") return step("keys", "running", texts["step.keys.running"]);
  if (stage === "inviting") {
    const free = others(({ taken }) => !taken);
    if (free.length === 0) return step("invite", "running", texts["step.connecting"]);
    if (me === 1 && others(({ taken }) => taken).length === 0) return step("invite", "open", texts["step.invite.open"]);
    return waiting("invite", texts["step.invite.waiting"], free);
  }
  if (stage === "agreeing") {
    const behind = others(({ agreed }) => !agreed);
    if (behind.length === 0 || own?.agreed !== true) return step("words", "open", texts["step.words.open"]);
    return waiting("words", texts["step.words.waiting"], behind);
  }
  const unready = others(({ ready, here }) => !ready || !here);
  const organizer = others(({ number }) => number === 1);
  if (own?.ready !== true) return step("keys", "open", texts["step.keys.open"]);
  if (unready.length > 0) return waiting("keys", texts["step.keys.waiting"], unready);
  if (organizer.length > 0) return waiting("keys", texts["step.keys.organizer"], organizer);
  return step("keys", "open", texts["step.keys.start"]);
}

function backup(cluster: ClusterView, facts: GuideFacts): SetupStep[] {
  const keys = facts.keys[cluster.id];
  if (keys === undefined || keys.shares.length === 0) return [];
  if (keys.practised_ms !== null) return [step("backup", "done")];
  return [step("backup", "open", keys.backed_up_ms === null ? texts["task.backUp"] : texts["task.testBackup"])];
}

function onChain(cluster: ClusterView, facts: GuideFacts, isBackedUp: boolean): SetupStep {
  const { seats, strip, effectiveness } = cluster;
  if (hasBegun(cluster)) {
    const hasSigned = strip.some(({ mark }) => mark === "done" || mark === "late") || (effectiveness.month ?? 0) > 0;
    return hasSigned ? step("first_duty", "done") : step("first_duty", "running", texts["step.firstDuty.running"]);
  }
  const { state, text } = activation(cluster, facts);
  const payers = announcements(cluster).others.map((one) => one.name);
  if (state === "paid") return step("first_duty", "running", text);
  if (state === "elsewhere") return step("deposit", "open", text);
  if (state === "sent") return step("deposit", "running", text);
  if (state === "announced") return waiting("deposit", text, payers);
  if (!isBackedUp) return step("deposit", "later");
  if (seats.some((seat) => seat.me && preventsDeposit(seat)))
    return step("deposit", "running", texts["step.deposit.ownClients"]);
  if (state === "unknown") return step("deposit", "running", text);

  const awaited = seats.filter((seat) => !seat.me && (seat.backup === "missing" || preventsDeposit(seat)));
  if (awaited.length === 0) return step("deposit", "open", text);
  const sentences = [
    { text: texts["step.deposit.backups"], of: awaited.filter((seat) => seat.backup === "missing") },
    { text: texts["step.deposit.clients"], of: awaited.filter(preventsDeposit) },
  ].flatMap((one) => (one.of.length === 0 ? [] : one.text.replace("{names}", names(one.of.map(operatorName)))));
  return waiting("deposit", sentences.join(" "), awaited.map(operatorName));
}
