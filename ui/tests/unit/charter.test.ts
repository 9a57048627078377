import { render, screen } from "@testing-library/svelte";
import { expect, test } from "vitest";

import { START_MS } from "../../src/backend/fake/clocks";
import { FakeCharters } from "../../src/backend/fake/charter";
import { friends } from "../../src/backend/fake/world";
import { monthText } from "../../src/lib/format";
import { draftOf, formIn, hasSigned, isBelow, reportCommand, wholeVotes } from "../../src/model/charter";
import Budget from "../../src/screens/charter/Budget.svelte";

const { draft } = new FakeCharters(friends(), () => START_MS).show();

test("a month has its name and year", () => {
  expect([monthText("2026-11"), monthText("2027-01")]).toEqual(["November 2026", "January 2027"]);
});

test("the command that exports a report only accepts a month", () => {
  expect(reportCommand("2026-11")).toBe("hearth cluster report 2026-11 --json");
  for (const month of ["", "2026-11; id", "$(id) 2026-11", "2026-11\n"]) expect(reportCommand(month)).toBeNull();
});

test("the budget is shown in whole votes, never better than it is", () => {
  expect(wholeVotes({ allowed: 67_500, used: 45_500 })).toEqual({ allowed: 67, used: 46, left: 22 });
  const { unmount } = render(Budget, { props: { budget: { allowed: 67_500, used: 45_500 } } });
  expect(screen.getByText(/46 attestations were late or missed, out of 67 allowed\.\s+22 remaining\./)).toBeTruthy();
  unmount();
  render(Budget, { props: { budget: { allowed: 67_500, used: 80_100 } } });
  expect(screen.getByText(/81 attestations .*out of 67 allowed.*over the agreed limit/s)).toBeTruthy();
});

test("an operator without a target is never below it", () => {
  const signed = (target: number | null, done: number): boolean => isBelow({ duties: 6_750, signed: done, target });
  expect([signed(9_700, 6_547), signed(9_700, 6_548), signed(null, 0)]).toEqual([true, false, false]);
});

test("a charter survives its way through the fields of the form", () => {
  expect(formIn(draftOf(draft))).toEqual(draft);
  const typed = { ...draftOf(draft), signed_duties: " 97.5 % ", tasks: "; Updates: Maya ;;" };
  expect(formIn(typed)).toEqual({ ...draft, signed_duties: 9_750, tasks: ["Updates: Maya"] });
  expect(formIn({ ...draftOf(draft), late_votes: "12,5" })?.late_votes).toBe(1_250);
  for (const wrong of ["", "-1", "1e3", "97,", "1,000", "9,7.5", "97.555"])
    expect(formIn({ ...draftOf(draft), signed_duties: wrong })).toBeNull();
  for (const wrong of ["", "1.5", "many"]) expect(formIn({ ...draftOf(draft), drills: wrong })).toBeNull();
});

test("an operator that left a charter has not signed it", () => {
  const charters = new FakeCharters(friends(), () => START_MS);
  const signed = (): boolean[] => charters.show().charters.map((charter) => hasSigned(charter, 2));
  expect(signed()).toEqual([true, false]);
  charters.change({ kind: "sign", hash: charters.show().charters[1]?.hash ?? "" });
  expect(signed()).toEqual([true, true]);
  charters.change({ kind: "leave" });
  expect(signed()).toEqual([false, false]);
});
