import type { ClusterView } from "$api";
import { expect, test } from "vitest";

import { PLAN } from "../../src/backend/fake/forming";
import { mayBeOnNetwork } from "../../src/model/clients";
import { OwnSeats, parseTakers } from "../../src/model/own-computers.svelte";
import type { PageStorage } from "../../src/model/storage";
import { fitTakers, OWN_OR_FRIEND, seatsIn } from "../../src/screens/setup/seats";

function storageWith(stored: string | null = null): PageStorage {
  let text = stored;
  return { getItem: () => text, setItem: (_, value) => (text = value), removeItem: () => (text = null) };
}

function cluster(id: string, name = PLAN.name): Pick<ClusterView, "id" | "name" | "seats"> {
  return { id, name, seats: [1, 2, 3, 4].map((number) => ({ number })) as ClusterView["seats"] };
}

test("the node sees an own computer as a friend", () => {
  expect(seatsIn(["me", "own", "friend", "own"])).toEqual(["me", "friend", "friend", "friend"]);
});

test.each([
  [null, ["me", "friend", "friend", "friend"]],
  ["professional,own,charon", ["professional", "own", "charon"]],
  ["me,stranger,own", ["me", "friend", "own"]],
  ["", ["me", "friend", "friend", "friend"]],
])("the stored draft %j opens with the seats %j", (stored, takers) => {
  expect(fitTakers(parseTakers(stored))).toEqual(takers);
});

test("a larger cluster only gets more own computers if all seats were the user's", () => {
  expect(fitTakers(["me", "own", "own"], 4)).toEqual(["me", "own", "own", "own"]);
  expect(fitTakers(["me", "own", "friend"], 4)).toEqual(["me", "own", "friend", "friend"]);
  expect(fitTakers(["professional", "own", "charon"], 3, OWN_OR_FRIEND)).toEqual(["me", "own", "friend"]);
});

test("own seats survive closing the app, and only apply to their plan and to those seats", () => {
  const storage = storageWith();
  new OwnSeats(storage).mark(PLAN, [3, 7]);
  const seats = new OwnSeats(storage);

  expect(seats.inPlan(PLAN, 1)).toEqual([1, 3]);
  expect(seats.inPlan(PLAN, 3)).toEqual([1, 3]);
  expect(seats.inPlan(PLAN, 2)).toEqual([2]);
  expect(seats.inPlan({ ...PLAN, withdrawal_address: `0x${"1".repeat(40)}` }, 3)).toEqual([3]);
});

test("planning again with friends forgets the abandoned plan", () => {
  const seats = new OwnSeats(storageWith());
  seats.mark(PLAN, [2, 3, 4]);
  seats.mark(PLAN, []);
  expect(seats.inPlan(PLAN, 1)).toEqual([1]);
});

test("a cluster is found by its name until its id is known", () => {
  const seats = new OwnSeats(storageWith());
  seats.mark(PLAN, [2]);
  expect(seats.inCluster(cluster("0x01"))).toEqual([1, 2]);
  expect(seats.inCluster(cluster("0x01", "Other"))).toEqual([]);

  seats.markFormed(PLAN, "0x01");
  expect(seats.inCluster(cluster("0x01"))).toEqual([1, 2]);
  expect(seats.inCluster(cluster("0x02"))).toEqual([]);
  expect(seats.inPlan(PLAN, 1, "0x01")).toEqual([1, 2]);
  expect(seats.inPlan(PLAN, 1)).toEqual([1]);
});

test("a plan is forgotten when the node that marked it leaves", () => {
  const storage = storageWith();
  new OwnSeats(storage).mark(PLAN, [2]);
  new OwnSeats(storage, "attic").forget(PLAN);
  expect(new OwnSeats(storage).inCluster(cluster("0x01"))).toEqual([1, 2]);
  new OwnSeats(storage).forget(PLAN);
  expect(new OwnSeats(storage).inCluster(cluster("0x01"))).toEqual([]);
});

test("neither a name nor another node's report confirms a cluster", () => {
  const storage = storageWith();
  new OwnSeats(storage).mark(PLAN, [2]);
  expect(new OwnSeats(storage).confirmedIn(cluster("0x01"))).toEqual([]);

  new OwnSeats(storage, "attic").markFormed(PLAN, "0x01");
  const seats = new OwnSeats(storage);
  expect(seats.confirmedIn(cluster("0x01"))).toEqual([]);
  expect(seats.inCluster(cluster("0x01", "A friend's"))).toEqual([]);

  seats.markFormed(PLAN, "0x01");
  expect(seats.confirmedIn(cluster("0x01"))).toEqual([1, 2]);
});

test.each(["", "{}", "[null]", '[{"seats":"all"}]'])("damaged storage %j marks no seats", (stored) => {
  expect(new OwnSeats(storageWith(stored)).inPlan(PLAN, 1)).toEqual([1]);
});

test.each([
  [null, "hearth-test", true],
  [null, null, true],
  ["hoodi", "hoodi", true],
  [null, "hoodi", false],
  ["mainnet", "hearth-test", false],
])("a beacon node on %s is offered for a seat on %s: %s", (found, wanted, isOffered) => {
  expect(mayBeOnNetwork(found, wanted)).toBe(isOffered);
});

test("the app remembers which node took a seat, and a node can only claim one of the user's seats", () => {
  const storage = storageWith();
  new OwnSeats(storage, "sam@cupboard").mark(PLAN, [2, 3]);
  for (const seat of [3, 2, 4]) new OwnSeats(storage, "sam@attic").markTaken(PLAN, seat);
  const seats = new OwnSeats(storage);
  expect([1, 2, 3, 4].map((seat) => seats.nodeIn(PLAN, seat))).toEqual([
    "sam@cupboard",
    "sam@attic",
    undefined,
    undefined,
  ]);
  seats.markFormed(PLAN, "0x01");
  expect(seats.nodeIn("0x01", 2)).toBe("sam@attic");
});

test("a node that claimed an invitation isn't taken for the organizer's", () => {
  const seats = new OwnSeats(storageWith());
  seats.mark(PLAN, [2]);
  seats.markTaken(PLAN, 2);
  expect([1, 2].map((seat) => seats.nodeIn(PLAN, seat))).toEqual([undefined, null]);
});
