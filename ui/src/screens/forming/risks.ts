// The one list of risks that everyone reads before they agree to a plan: the organizer before the invitations, and a
// guest before taking a seat. A confirmation dialog only carries what has to be checked at that moment.

import type { ClusterPlan, CommitteeTerms, SeatKind } from "$api";

import { count, t } from "../../lib/messages";
import { needed } from "./plan";

/** The facts of a plan that decide what can go wrong with it. */
export type RiskFacts = {
  operators: number;
  /** How many key shares it takes to rebuild the full key. */
  threshold: number;
  /** The kind of each seat. Only SSV committees have these. */
  seats?: readonly SeatKind[] | undefined;
  /** How many of the seats are the user's own computers, including this node's. */
  own?: number;
  /** The node's warning, if the threshold gives less protection than it could. */
  thresholdWarning?: string | null;
  /** Who has the keystores, if the plan splits existing keys. */
  splitBy?: "user" | "organizer" | undefined;
  /** What the members can do with a shared stake, if the plan has one. */
  sharedRisk?: string | undefined;
  /** Whether the plan changes the operators of an existing cluster. */
  isChange?: boolean;
};

export type Risk = {
  topic: "shared" | "split" | "slashing" | "key" | "downtime" | "izar";
  text: string;
  /** Whether this plan is riskier in this respect than the usual one. */
  standsOut: boolean;
};

/** The facts of a plan that a node has described. `own` is how many of its seats are the user's. */
export function riskFactsOf(plan: ClusterPlan, own = 1, isOrganizer = own > 1): RiskFacts {
  const splitBy = isOrganizer ? "user" : "organizer";
  return {
    operators: plan.operators,
    threshold: plan.threshold,
    own,
    thresholdWarning: plan.threshold_warning,
    splitBy: plan.split.length > 0 ? splitBy : undefined,
    sharedRisk: plan.shared?.risk,
  };
}

/** The facts of an SSV committee's plan. */
export function committeeRiskFacts({ seats }: Pick<CommitteeTerms, "seats">): RiskFacts {
  return { operators: seats.length, threshold: needed(seats.length), seats };
}

/** What the members can do with a shared stake that no node has described yet. */
export function draftSharedRisk(members: number): string {
  const threshold = needed(members);
  return count("risk.shared", members - threshold + 1, { threshold, members });
}

/** Lists a plan's risks. The numbers are derived, because a plan made outside Hearth can have any threshold. */
export function risksOf(facts: RiskFacts): Risk[] {
  const { sharedRisk, splitBy, isChange = false } = facts;
  const risks: Risk[] = [];
  if (sharedRisk !== undefined) risks.push({ topic: "shared", text: sharedRisk, standsOut: true });
  if (splitBy !== undefined) risks.push({ topic: "split", text: t(`risk.split.${splitBy}`), standsOut: true });

  risks.push(slashingRisk(facts), keyRisk(facts), downtimeRisk(facts));

  // A change of operators doesn't decide whether the validator is distributed.
  if (!isChange) risks.push({ topic: "izar", text: t("risk.izar"), standsOut: false });
  return risks;
}

function professionalsIn({ seats = [] }: RiskFacts): number {
  return seats.filter((kind) => kind === "professional").length;
}

function slashingRisk(facts: RiskFacts): Risk {
  const { operators, threshold, own = 1, thresholdWarning = null } = facts;
  // Two conflicting signatures each need `threshold` operators. Only the operators in both sets have to be dishonest.
  const neededToSlash = Math.max(1, 2 * threshold - operators);
  const standsOut = neededToSlash === 1 || thresholdWarning !== null;
  const risk = (text: string): Risk => ({ topic: "slashing", text, standsOut });

  const isUsualThree = operators === 3 && threshold === 2;
  if (isUsualThree) return risk(t(own > 1 ? "risk.three.own" : "risk.three"));
  if (thresholdWarning !== null) return risk(thresholdWarning);
  if (professionalsIn(facts) >= neededToSlash) return risk(count("risk.slashing.professionals", neededToSlash));
  if (own === 1) return risk(count("risk.slashing", neededToSlash));
  return risk(t(own < operators ? "risk.slashing.mixed" : "risk.slashing.own", { n: neededToSlash }));
}

function keyRisk(facts: RiskFacts): Risk {
  const { operators, threshold, own = 1, splitBy } = facts;
  // An existing validator already has its withdrawal address, so there's no first deposit to steal.
  const harm = t(splitBy === undefined ? "risk.harm" : "risk.harm.staked");
  const sentences = [t(own > 1 ? "risk.key.own" : "risk.key", { threshold, operators, harm })];
  if (professionalsIn(facts) >= threshold) sentences.push(t("risk.professionalsAlone"));
  return { topic: "key", text: sentences.join(" "), standsOut: false };
}

function downtimeRisk({ operators, threshold, own = 1 }: RiskFacts): Risk {
  // Consensus can need more operators than the signing threshold does.
  const neededToStop = operators - Math.max(threshold, needed(operators)) + 1;
  const isOwnEnough = own > 1 && own >= neededToStop;
  const text = isOwnEnough ? t("risk.stopping.own", { n: neededToStop }) : count("risk.stopping", neededToStop);
  return { topic: "downtime", text, standsOut: false };
}
