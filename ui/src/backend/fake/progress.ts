import type { ClusterView, Committee, Forming, FormingSeat, KeysReply, OwnerTask, SetupView } from "$api";

import { names } from "../../lib/format";
import { t } from "../../lib/messages";
import { has } from "../../model/features";
import { activation } from "./activation";
import type { Known } from "../../model/verdict/tasks";
import { operatorName } from "../../model/words";
import { preventsDeposit } from "../../screens/deposit/progress";
import { resultOf } from "./rules";

/** A case has one seat for each group of other operators, so that it serves clusters of all sizes. */
const GROUPS = ["organizer", "behind", "done", "payers", "without_backup", "without_chain"] as const;
type Group = (typeof GROUPS)[number];
type Operator = { name: string } & Partial<Record<Group, boolean>>;

/** Steps and tasks from a plan to its first duty, on a computer that is prepared. */
export function progress(known: Known, committee: Committee | null): SetupView & { tasks: OwnerTask[] } {
  const { view, forming } = known;
  const own = view.clusters.filter((one) => has(one, "own_validators"));
  const due = committee?.steps.find(({ state }) => state !== "done");
  const facts = {
    ...(own.length > 0 && { clusters: own.map((one) => clusterFacts(one, known)) }),
    ...(forming && { lobby: lobbyFacts(forming) }),
    ...(due && { committee: { kind: due.kind, state: due.state } }),
    ...flags({
      operator: view.node.ssv_operator !== undefined,
      in_committee: own.length < view.clusters.length,
      left_out: view.left_out.length > 0,
    }),
  };

  const cluster = own[resultOf("progress", facts).cluster ?? -1];
  const operators = cluster ? othersInCluster(cluster) : forming ? othersInLobby(forming) : [];
  const members = (groups: readonly Group[]): string[] =>
    operators.filter((one) => groups.some((group) => one[group])).map(({ name }) => name);
  const { steps, ...result } = resultOf("progress", facts, {
    ...Object.fromEntries(GROUPS.map((group) => [group, names(members([group]))])),
    activation: cluster && activation(cluster, known).text,
    cluster: cluster?.id,
    due: due?.text,
    plan: forming?.plan.name,
  });
  const ofCluster = steps.map(([kind, state, details]) => ({
    ...resultOf("step", { kind }),
    state,
    ...details,
    waiting_for: members(GROUPS.filter((group) => details?.waiting_for.includes(group))),
  }));
  return { ...result, cluster: cluster?.id ?? null, steps: result.committee ? (committee?.steps ?? []) : ofCluster };
}

/** The facts omit what is false. */
function flags(all: Record<string, boolean>): object {
  return Object.fromEntries(Object.entries(all).filter(([, isSet]) => isSet));
}

function lobbyFacts(forming: Forming): object {
  const { stage, seats, me, plan, change } = forming;
  // No step follows the change of an own cluster.
  if (change?.is_newcomer === false) return { stage, change: "member" };
  const others = othersInLobby(forming);
  return {
    stage,
    ...(change && { change: "newcomer" }),
    ...flags({
      organizes: me === 1,
      split: plan.split.length > 0,
      unnamed: plan.name === "",
      me_done: seats.some((seat) => seat.number === me && hasDone(seat, forming) === true),
      others_done: others.some(({ done }) => done),
      others_behind: others.some(({ behind }) => behind),
    }),
  };
}

/** `null`: the stage asks nothing of a seat. */
function hasDone({ taken, agreed, ready, here }: FormingSeat, { stage }: Forming): boolean | null {
  if (stage === "inviting") return taken;
  if (stage === "agreeing") return agreed;
  return stage === "gathering" ? ready && here : null;
}

function othersInLobby(forming: Forming): Operator[] {
  return forming.seats
    .filter(({ number, named }) => number !== forming.me && !named)
    .map((seat) => ({
      name: seat.nickname === "" ? t("seat.numbered", { number: seat.number }) : seat.nickname,
      organizer: seat.number === 1,
      done: hasDone(seat, forming) === true,
      behind: hasDone(seat, forming) === false,
    }));
}

function clusterFacts(cluster: ClusterView, known: Known): object {
  const { id, stage, seats } = cluster;
  const facts = { stage, backup: backup(known.keys[id]), duties: duties(cluster) };
  if (stage === "active" || stage === "exited") return facts;
  const others = othersInCluster(cluster);
  return {
    ...facts,
    deposit: activation(cluster, known).state,
    ...flags({
      me_without_chain: seats.some((seat) => seat.me && preventsDeposit(seat)),
      others_without_backup: others.some((one) => one.without_backup),
      others_without_chain: others.some((one) => one.without_chain),
    }),
  };
}

function backup(keys: KeysReply | undefined): string {
  if (keys === undefined || keys.shares.length === 0) return "no_shares";
  if (keys.practised_ms !== null) return "tested";
  return keys.backed_up_ms === null ? "missing" : "untested";
}

function duties({ strip, effectiveness: { month } }: ClusterView): string {
  if (strip.some(({ mark }) => mark === "done" || mark === "late") || (month ?? 0) > 0) return "signed";
  return strip.length > 0 || month !== null ? "missed" : "none";
}

function othersInCluster({ seats, deposit }: ClusterView): Operator[] {
  return seats
    .filter(({ me }) => !me)
    .map((seat) => ({
      name: operatorName(seat),
      payers: deposit.said.some((word) => word.seat === seat.number),
      without_backup: seat.backup === "missing",
      without_chain: preventsDeposit(seat),
    }));
}
