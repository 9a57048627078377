import { describe, expect, test, vi } from "vitest";

import strength from "../../../crates/core/files/src/passphrase/strength.json";
import { t } from "../../src/lib/messages";
import { clusterBackupName, operatorBackupName } from "../../src/screens/keys/file-name";
import { generateWords, ownPassphraseProblem, typedWordsProblem, WORDS } from "../../src/screens/keys/passphrase";

describe("a generated passphrase", () => {
  test("has at least 77 bits, and favors no word", () => {
    expect(new Set(WORDS).size).toBe(WORDS.length);
    expect(2 ** 16 % WORDS.length, "each word has as many 16-bit numbers as any other").toBe(0);
    expect(generateWords().length * Math.log2(WORDS.length)).toBeGreaterThanOrEqual(77);
  });

  test("takes each word from the system's cryptographic source", () => {
    const numbers = Uint16Array.of(0, 1, 2047, 2048, 65_535, 1, 1000);
    const source = vi.spyOn(crypto, "getRandomValues").mockReturnValue(numbers);
    const words = generateWords();
    source.mockRestore();

    expect(words).toEqual([0, 1, 2047, 0, 2047, 1, 1000].map((index) => WORDS[index]));
  });

  test.each([
    ["", t("backup.needsTyping")],
    ["abacus ac", t("backup.wordsSoFar", { typed: 1, all: 3 })],
    ["abacus acorn ", t("backup.wordsSoFar", { typed: 2, all: 3 })],
    ["abacus ac ", t("backup.wrongWord", { number: 2 })],
    ["Abacus acorn agenda", t("backup.wrongWord", { number: 1 })],
    ["abacus acorn agendas", t("backup.wrongWord", { number: 3 })],
    ["abacus acorn agenda alibi", t("backup.extraWords", { all: 3 })],
    [" abacus  acorn agenda ", null],
  ])("is compared word by word with %j", (typed, problem) => {
    expect(typedWordsProblem(["abacus", "acorn", "agenda"], typed)).toBe(problem);
  });
});

describe("a passphrase that the user chooses", () => {
  test.each(strength.examples.too_short)("is too short as %j", (passphrase) => {
    expect(ownPassphraseProblem(passphrase, passphrase)).toBe(t("backup.needsWords"));
  });

  test.each(strength.examples.guessable)("is too weak as %j", (passphrase) => {
    expect(ownPassphraseProblem(passphrase, passphrase)).toBe(t("backup.tooWeak"));
  });

  test.each(strength.examples.accepted)("is accepted as %j", (passphrase) => {
    expect(ownPassphraseProblem(passphrase, passphrase)).toBeNull();
  });

  test("can't reach its length with extra spaces, and must be repeated exactly", () => {
    expect(ownPassphraseProblem("blue      heron", "blue      heron")).toBe(t("backup.needsWords"));
    expect(ownPassphraseProblem("amber bridge", "amber bridges")).toBe(t("backup.needsSame"));
  });
});

describe("the proposed name of a backup", () => {
  const nowMs = new Date(2027, 0, 3, 14, 5, 9).getTime();

  test.each([
    ["Oak Street", "hearth-oak-street-2027-01-03-140509.hearthbackup"],
    ["Tomás & Zoë", "hearth-tomas-zoe-2027-01-03-140509.hearthbackup"],
    ["../a/b.bat", "hearth-a-b-bat-2027-01-03-140509.hearthbackup"],
    ["炉", "hearth-2027-01-03-140509.hearthbackup"],
  ])("has the cluster %j and the date", (cluster, name) => {
    expect(clusterBackupName(cluster, nowMs)).toBe(name);
  });

  test("stays within what the app accepts with a server", () => {
    expect(clusterBackupName("long name ".repeat(30), nowMs)).toMatch(/^[a-z0-9.-]{1,80}$/);
  });

  test("differs for a second backup", () => {
    expect(clusterBackupName("Oak Street", nowMs + 1_000)).not.toBe(clusterBackupName("Oak Street", nowMs));
    expect(operatorBackupName(nowMs + 1_000)).not.toBe(operatorBackupName(nowMs));
  });
});
