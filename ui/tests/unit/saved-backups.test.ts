import { expect, test } from "vitest";

import { driveOf, SavedBackups } from "../../src/model/saved-backups.svelte";
import { practiceStorage } from "../../src/model/storage";

/** A cluster of four with a threshold of three, as the node in seat `me` sees it. */
function seenFrom(me: number, id = "0xaa"): Parameters<SavedBackups["add"]>[0] {
  return { id, needed: 3, threshold: 3, seats: [1, 2, 3, 4].map((number) => ({ number, me: number === me })) };
}

test.each([
  ["/home/sam/Documents/a", null],
  ["~/a", null],
  ["C:\\Users\\sam\\a", null],
  ["\\\\?\\C:\\Users\\sam\\a", null],
  ["/mnt/a", null],
  ["/media/usb/a", "/media/usb"],
  ["/run/media/sam/RED/backups/a", "/run/media/sam/RED"],
  ["/Volumes/RED/a", "/Volumes/RED"],
  ["E:\\a", "E:"],
  ["\\\\nas\\backups\\a", "\\\\nas"],
])("%s is on the drive %s", (path, drive) => {
  expect(driveOf(path)).toBe(drive);
});

test("counts the different seats of one cluster on each drive, across reloads", () => {
  const storage = practiceStorage(localStorage);
  const reloaded = (): SavedBackups => new SavedBackups(storage, null);
  reloaded().add(seenFrom(1), "/home/sam/1", false);
  reloaded().add(seenFrom(1), "/home/sam/1-again", false);
  reloaded().add(seenFrom(2, "0xbb"), "/home/sam/other-cluster", false);
  reloaded().add(seenFrom(4), "/Volumes/RED/4", false);
  expect(reloaded().pilesAtThreshold(seenFrom(3))).toEqual([]);

  reloaded().add(seenFrom(2), "/home/sam/Documents/2", false);
  expect(reloaded().pilesAtThreshold(seenFrom(2))).toEqual([]);
  expect(reloaded().pilesAtThreshold(seenFrom(3))).toEqual([{ drive: null, seats: [1, 2] }]);
});

test("only asks again for the passphrase of a seat's latest backup", () => {
  const backups = new SavedBackups(practiceStorage(localStorage), null);
  backups.add(seenFrom(1), "/pasted", true);
  expect([1, 2].map((me) => backups.awaitingRecall(seenFrom(me))?.path)).toEqual(["/pasted", undefined]);
  backups.add(seenFrom(1), "/typed", false);
  expect(backups.awaitingRecall(seenFrom(1))).toBeUndefined();
});

test("a server that claims another node's seat can't ask for its backup, or clear its check", () => {
  const storage = practiceStorage(localStorage);
  new SavedBackups(storage, "attic").add(seenFrom(1), "/pasted", true);

  for (const node of ["office", null]) {
    const impostor = new SavedBackups(storage, node);
    expect(impostor.awaitingRecall(seenFrom(1))).toBeUndefined();
    impostor.markRecalled(seenFrom(1));
    impostor.add(seenFrom(1), "/typed", false);
  }
  expect(new SavedBackups(storage, "attic").awaitingRecall(seenFrom(1))?.path).toBe("/pasted");
});

test("a server that claims another node's seat doesn't lower the count of backups", () => {
  const storage = practiceStorage(localStorage);
  new SavedBackups(storage, null).add(seenFrom(1), "/1", false);
  new SavedBackups(storage, "attic").add(seenFrom(2), "/2", false);

  const impostor = new SavedBackups(storage, "office");
  expect(impostor.pilesAtThreshold(seenFrom(1))).toEqual([{ drive: null, seats: [1, 2] }]);
  impostor.add(seenFrom(1), "/3", false);
  expect(impostor.pilesAtThreshold(seenFrom(1))).toEqual([{ drive: null, seats: [1, 1, 2] }]);
});

test.each(["{", "7", "[null]", '[{"cluster":"0xaa","seat":1}]'])("ignores the damaged record %s", (text) => {
  const storage = practiceStorage(localStorage);
  storage.setItem("hearth.saved-backups", text);
  expect(new SavedBackups(storage, null).pilesAtThreshold(seenFrom(3))).toEqual([]);
});
