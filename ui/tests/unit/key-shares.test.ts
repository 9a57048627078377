import { expect, test } from "vitest";

import {
  changedCluster,
  charonCommand,
  custody,
  hasLeaver,
  hasNewcomer,
  isNewcomer,
  KEY_CHANGES,
} from "../../src/model/key-shares";

test("replacing an operator is the first of four changes", () => {
  expect(KEY_CHANGES).toEqual(["replace", "remove", "add", "renew"]);
});

test("an operator leaves, joins or both, or all stay", () => {
  expect(KEY_CHANGES.map((change) => [hasLeaver(change), hasNewcomer(change)])).toEqual([
    [true, true],
    [true, false],
    [false, true],
    [false, false],
  ]);
});

test("custody names the places of the key shares, and where they open", () => {
  expect(custody({ sealed: true, backups: ["/a", "/b"] })).toBe(
    "Your key shares are on this computer and in 2 backups that Hearth found. Copying their folder isn't a backup, because the files can only be decrypted on this computer.",
  );
  expect(custody({ sealed: false, backups: [] })).toBe(
    "Your key shares are only on this computer. Hearth couldn't find a backup.",
  );
});

test("operators with Charon get the command for the same change", () => {
  expect(charonCommand("replace", "enr:-a")).toBe(
    "charon alpha edit replace-operator --old-operator-enr=enr:-a --new-operator-enr=enr:…",
  );
  expect(charonCommand("renew", "enr:-a")).toBe("charon alpha edit recreate-private-keys");
});

test.each(["enr:-a;reboot", "enr:-a\nreboot", "$(reboot)"])("%j is left out of the Charon command", (enr) => {
  expect(charonCommand("remove", enr)).toBe("charon alpha edit remove-operators --operator-enrs-to-remove=enr:…");
});

test("new operators learn from their invitation what the others see", () => {
  const own = [{ id: "0xa" }, { id: "0xb" }];
  expect(isNewcomer({ change: null }, own)).toBe(true);
  expect(isNewcomer({ change: "0xc" }, own)).toBe(true);
  expect(isNewcomer({ change: "0xb" }, own)).toBe(false);
});

test("the backup after a change is that of the changed cluster, before and after the operators continue with it", () => {
  expect(changedCluster("0xb", "0xc", [{ id: "0xa" }, { id: "0xb" }])).toBe("0xb");
  expect(changedCluster("0xb", "0xc", [{ id: "0xa" }, { id: "0xc" }])).toBe("0xc");
});
