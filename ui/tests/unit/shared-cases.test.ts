// Tests the rules that the node also implements. `shared_cases.rs` in hearth-api reads the same cases.

import { ETHER, type Alert, type DutyRecord, type OperatorStatus } from "$api";
import { expect, test } from "vitest";

import cases from "../../../crates/services/api/tests/cases.json";
import { seat } from "../../src/backend/fake/world";
import { amount, estimate } from "../../src/lib/money";
import { isOpen } from "../../src/model/alerts";
import { builderState } from "../../src/model/builders";
import { hasLostPayload, markOf } from "../../src/model/chain";
import { permille } from "../../src/model/chart";
import { amountIn } from "../../src/model/currency";
import { leftToDestroy } from "../../src/model/key-shares";
import { isOnline, operatorName, operatorTitle, operatorWaits } from "../../src/model/words";
import { hasBackup, isSame } from "../../src/screens/deposit/deposit";
import { preventsDeposit } from "../../src/screens/deposit/progress";
import { needed } from "../../src/screens/forming/plan";

type Cases = typeof cases;

const operator = (given: object): OperatorStatus => seat(2, null, given);

/** The type makes sure that no rule in the file is left out. */
const RULES: { [Name in keyof Cases]: (given: Cases[Name][number]["given"]) => unknown } = {
  duty_results: (given) => {
    const duty = { validators: ["7", "9"], ...given } as DutyRecord;
    return { mark: markOf(duty), lost_payload: hasLostPayload(duty) };
  },
  open_alerts: (given) => isOpen({ rests: null, recovering_since_ms: null, resolved_ms: null, ...given } as Alert),
  rounded_amounts: (gwei) => ({ amount: amount(gwei, ETHER), estimate: estimate(gwei, ETHER) }),
  exact_amounts: ({ network, gwei }) => amountIn(network, gwei),
  effectiveness: permille,
  quorums: needed,
  builder_support: (given) => {
    const state = builderState({ host: "", ...given }, { threshold: 3, seats: [1, 2, 3, 4] });
    return { enough: state === "enough", possible: state !== "tooFew" };
  },
  shares_to_destroy: leftToDestroy,
  operator_names: (given) => ({ inside: operatorName(operator(given)), first: operatorTitle(operator(given)) }),
  online_operators: (given) => isOnline(operator(given)),
  waiting_operators: (given) => operatorWaits(operator(given)),
  deposit_checklist: (given) => {
    const one = operator(given);
    const isDone = { KeyShare: isSame(one), Backup: hasBackup(one), Chain: !preventsDeposit(one) };
    return Object.entries(isDone).flatMap(([item, done]) => (done ? [] : item));
  },
};

for (const name of Object.keys(cases) as (keyof Cases)[]) {
  const rule = RULES[name] as (given: unknown) => unknown;
  test.each<{ given: unknown; expected: unknown }>(cases[name])(`${name}: %j`, ({ given, expected }) => {
    expect(rule(given)).toEqual(expected);
  });
}
