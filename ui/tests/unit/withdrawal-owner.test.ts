import { expect, test } from "vitest";

import { seat } from "../../src/backend/fake/world";
import { practiceStorage } from "../../src/model/storage";
import { WithdrawalOwners } from "../../src/model/withdrawal-owner.svelte";

const clusterAs = (me: number, id = "0x01") => ({
  id,
  name: "Family",
  seats: [1, 2, 3, 4].map((number) => seat(number, null, { me: number === me })),
});

test.each([
  [1, [], "user"],
  [2, [], "unknown"],
  [2, [1, 2], "user"],
])("before any answer, seat %i with the own seats %j takes the owner to be: %s", (me, own, owner) => {
  const owners = new WithdrawalOwners(practiceStorage(localStorage), { confirmedIn: () => own });
  expect(owners.of(clusterAs(me))).toBe(owner);
});

test("an answer is stored for its cluster only, and also applies to the organizer", () => {
  const storage = practiceStorage(localStorage);
  new WithdrawalOwners(storage, { confirmedIn: () => [] }).answer(clusterAs(1), "other");
  const reopened = new WithdrawalOwners(storage, { confirmedIn: () => [] });
  expect([reopened.of(clusterAs(1)), reopened.of(clusterAs(2, "0x02"))]).toEqual(["other", "unknown"]);
});
