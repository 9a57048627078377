import type {
  Dependency,
  DescribeOperatorRequest,
  DiversityReply,
  DiversityView,
  DutyRecord,
  FailureEffect,
  KnownDependency,
  OperatorStatus,
  OtherPart,
  SharedRisk,
  WhatIfReply,
  WhatIfRequest,
} from "$api";

import { markOf } from "../../model/chain";
import { operatorName } from "../../model/words";
import type { FakeCluster } from "./world";

const JUDGED: readonly Dependency[] = ["execution_client", "consensus_client", "provider", "connection"];
const EFFECTS: readonly FailureEffect[] = ["wrong_chain", "stops", "continues"];

/** Known parts of an operator with one beacon node. */
export function partsOf(
  source: KnownDependency["source"],
  names: Partial<Record<Dependency, string>>,
): KnownDependency[] {
  return Object.entries(names).map(([on, name]) => ({ on: on as Dependency, values: [name], source }));
}

function nameOf(seat: OperatorStatus, on: Dependency): string | null {
  return seat.dependencies.find((known) => known.on === on)?.values[0] ?? null;
}

/** Verdict as the node reports it; see diversity.rs of hearth-status. Each operator has one beacon node here. */
export function diversityOf({ seats, needed }: Pick<FakeCluster, "seats" | "needed">): DiversityView {
  const effectOf = (on: Dependency, operators: number): FailureEffect => {
    if (on.endsWith("_client") && operators >= needed) return "wrong_chain";
    return seats.length - operators < needed ? "stops" : "continues";
  };
  const risks = JUDGED.flatMap((on) =>
    [...new Set(seats.flatMap((seat) => nameOf(seat, on) ?? []))].flatMap((value): SharedRisk[] => {
      const operators = seats.filter((seat) => nameOf(seat, on) === value).map(({ number }) => number);
      const effect = effectOf(on, operators.length);
      const left = `${seats.length - operators.length} of you are left and ${needed} are needed`;
      const sentence =
        effect === "wrong_chain"
          ? `If ${value} follows a wrong chain, ${operators.length} of you attest to it, and ${needed} are enough.`
          : `If ${value} fails, ${left}.`;
      return effect === "continues" ? [] : [{ on, value, effect, operators, sentence }];
    }),
  ).sort((one, other) => EFFECTS.indexOf(one.effect) - EFFECTS.indexOf(other.effect));
  const largest = (on: Dependency): number => {
    const names = seats.map((seat) => nameOf(seat, on));
    const known = names.filter((name) => name !== null);
    return (
      names.length - known.length + Math.max(0, ...known.map((name) => names.filter((one) => one === name).length))
    );
  };
  const safe = JUDGED.filter((on) => effectOf(on, largest(on)) === "continues");
  const [worst] = risks;
  const possible = Math.min(...JUDGED.map((on) => EFFECTS.indexOf(effectOf(on, largest(on)))));
  const uncertain = possible < EFFECTS.indexOf(worst?.effect ?? "continues");
  const verdict = worst?.sentence ?? "Any client, provider or connection can fail, and enough of you are left.";
  const doubt =
    worst === undefined
      ? "It is unknown whether one failure can stop the validators. Some clients, providers or connections are not known."
      : `${verdict} That is as far as we know.`;
  return {
    risks,
    safe,
    uncertain,
    sentence: uncertain ? doubt : verdict,
    summary: `Safe in ${safe.length} of ${JUDGED.length} parts (execution client, consensus client, provider, connection)`,
    change:
      worst === undefined
        ? null
        : {
            operators: seats.filter(({ me }) => me).map(({ number }) => number),
            on: worst.on,
            from: worst.value,
            hours: 1,
            sentence: `The easiest improvement is another consensus client than ${worst.value} for you. That takes about one hour. Then any single failure leaves enough of you.`,
          },
  };
}

function withPart(cluster: FakeCluster, { operator, on, value }: OtherPart): FakeCluster {
  const seats = cluster.seats.map((seat) => {
    if (operator === null ? !seat.me : seat.number !== operator) return seat;
    const others = seat.dependencies.filter((known) => known.on !== on);
    const name = value.trim();
    return { ...seat, dependencies: name === "" ? others : [...others, ...partsOf("owner", { [on]: name })] };
  });
  return { ...cluster, seats };
}

/** Stores what the owner knows about an operator. */
export function describe(cluster: FakeCluster, { operator, on, value }: DescribeOperatorRequest): void {
  cluster.seats = withPart(cluster, { operator, on, value }).seats;
}

export function judged(cluster: FakeCluster, part: OtherPart | null, duties: readonly DutyRecord[]): DiversityReply {
  if (part === null) return { verdict: diversityOf(cluster), together: [], replay: null };
  const changed = withPart(cluster, part);
  const gone = changed.seats.filter((seat) => nameOf(seat, part.on) === part.value.trim()).map(({ number }) => number);
  return { verdict: diversityOf(changed), together: [], replay: replay(changed, gone, duties) };
}

/** Replay of past duties; see replay.rs of hearth-status. */
export function whatIf(
  cluster: FakeCluster,
  { operators, client }: WhatIfRequest,
  duties: readonly DutyRecord[],
): WhatIfReply {
  const uses = (seat: OperatorStatus): boolean =>
    client !== null && [nameOf(seat, "consensus_client"), nameOf(seat, "execution_client")].includes(client);
  const gone = cluster.seats.filter((seat) => operators.includes(seat.number) || uses(seat));
  return replay(
    cluster,
    gone.map(({ number }) => number),
    duties,
  );
}

function replay(cluster: FakeCluster, gone: readonly number[], duties: readonly DutyRecord[]): WhatIfReply {
  const done = duties.filter((duty) => duty.cluster === cluster.id && ["done", "late"].includes(markOf(duty)));
  const number = (list: readonly DutyRecord[]): number =>
    list.reduce((sum, { validators }) => sum + validators.length, 0);
  const lost = number(
    done.filter(({ signers }) => signers.filter((signer) => !gone.includes(signer)).length < cluster.needed),
  );
  const names = cluster.seats
    .filter((seat) => gone.includes(seat.number))
    .map((seat) => (seat.me ? "you" : operatorName(seat)));
  const all = number(done);
  return {
    operators: [...gone],
    duties: all,
    lost,
    unknown: 0,
    cost: String(lost * 15_839),
    sentence:
      lost === 0
        ? `All ${all} duties of the last 30 days would have been done without ${names.join(" and ")}.`
        : `${lost} duties lost.`,
  };
}
