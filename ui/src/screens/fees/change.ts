// Changes to validators that are registered on SSV Network. A group (`SsvCluster`) is a set of validators with the same
// owner and operators. It pays their fees from one prepaid balance, and its runway is how many days that lasts.

import { MAX_PAYMENT_DAYS, type SsvChange, type SsvCluster, type SsvWatched } from "$api";

/** A change that the user has started. */
export type Begun = {
  change: SsvChange;
  /** An account's address, or a validator's public key. */
  subject: string;
  operators: number[];
  /** How many days of fees the balance already covers. */
  covered?: number;
};

/** Builds a change that applies to all validators of a group. */
export function ofGroup({ owner, operators, runway_days: runwayDays }: SsvCluster, change: SsvChange): Begun {
  return { change, subject: owner, operators, covered: runwayDays ?? 0 };
}

/** Returns up to three runways, in days, that a balance can be topped up to if it currently lasts `covered` days. */
export function offeredDays(covered: number): number[] {
  return [...[90, 180, 365, 730, 1_825].filter((days) => days > covered), MAX_PAYMENT_DAYS].slice(0, 3);
}

/** Picks the balance change that suits a group's state: withdrawing, reactivating or topping up. */
export function balanceChange({ state, runway_days: runwayDays }: SsvCluster): SsvChange {
  if (state === "empty") return { kind: "withdraw" };

  // Suggest a runway of at least half a year, which also adds at least three months.
  const covered = runwayDays ?? 0;
  const minDays = Math.max(180, covered + 90);
  return {
    kind: state === "liquidated" ? "reactivate" : "add_balance",
    days: offeredDays(covered).find((days) => days >= minDays) ?? MAX_PAYMENT_DAYS,
  };
}

/**
 * Whether a change has taken effect, judging by snapshots of the account from `before` and `after` it. Snapshots don't
 * include the fee recipient, so that change is never detected.
 */
export function hasArrived({ change, subject, operators }: Begun, before: SsvWatched, after: SsvWatched): boolean {
  const [groupBefore, groupAfter] = [before, after].map(({ clusters }) =>
    clusters.find((one) => one.operators.join() === operators.join()),
  );
  const countValidators = ({ clusters }: SsvWatched): number =>
    clusters.reduce((sum, { validators }) => sum + validators, 0);

  switch (change.kind) {
    case "add_balance":
      return (groupAfter?.runway_days ?? 0) > (groupBefore?.runway_days ?? 0);
    case "reactivate":
      return groupAfter !== undefined && groupAfter.state !== "liquidated";
    case "withdraw":
      return groupAfter?.balance !== groupBefore?.balance;
    case "remove":
      return countValidators(after) < countValidators(before);
    case "exit":
      return after.validators.some(({ pubkey, state }) => pubkey === subject && state === "exited");
    case "fee_recipient":
      return false;
  }
}
