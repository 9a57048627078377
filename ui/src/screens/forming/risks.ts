import type { SeatKind } from "$api";

import { count, t } from "../../lib/messages";
import { needed } from "./plan";

/** The facts of a plan that decide what its operators can do to the validator. */
export type RiskFacts = {
  operators: number;
  /** Key shares that make the full key. */
  threshold: number;
  /** Only a committee has kinds of seats. */
  seats?: readonly SeatKind[] | undefined;
};

/**
 * What dishonest or absent operators can do. The organizer reads the same numbers while choosing the seats. The app
 * derives them from the plan, because a plan from elsewhere can have any threshold.
 */
export function operatorRisks({ operators, threshold, seats = [] }: RiskFacts): string[] {
  const professionals = seats.filter((kind) => kind === "professional").length;
  // Two conflicting signatures need only the operators that any two thresholds have in common.
  const slashing = Math.max(1, 2 * threshold - operators);
  // Consensus can need more operators than the threshold of the key.
  const stopping = operators - Math.max(threshold, needed(operators)) + 1;

  return [
    count(professionals >= slashing ? "risk.slashing.professionals" : "risk.slashing", slashing),
    count("risk.stopping", stopping),
    t("risk.key", { threshold }),
    ...(professionals >= threshold ? [t("risk.professionalsAlone")] : []),
  ];
}
