import type { PracticeOperator } from "$api";
import { expect, test } from "vitest";

import { Preferences } from "../../src/model/preferences.svelte";
import { readings } from "../../src/model/rehearsal.svelte";
import { practiceStorage } from "../../src/model/storage";

test("a practice keeps the theme, reads no real draft, and stores nothing", () => {
  const written: string[] = [];
  const storage = practiceStorage({
    getItem: () => '{"theme":"dark"}',
    setItem: (key) => written.push(key),
    removeItem: (key) => written.push(key),
  });
  expect(new Preferences(storage).theme).toBe("dark");
  expect(storage.getItem("hearth.draft.plan")).toBeNull();

  storage.setItem("hearth.draft.plan", "0x7e57");
  expect(storage.getItem("hearth.draft.plan")).toBe("0x7e57");
  storage.removeItem("hearth.draft.plan");
  expect(written).toEqual([]);
});

test("an operator with other words reads them alone, and a stopped one reads nothing", () => {
  const operator = (name: string, word: string): PracticeOperator => ({
    id: 2,
    name,
    state: "running",
    words: [word],
    problem: null,
  });
  const all = [operator("Maya", "anvil"), operator("Priya", "quilt"), operator("Noor", "anvil")];
  expect(readings([...all, { ...operator("Tomás", "anvil"), state: "stopped" }])).toEqual([
    { names: ["Maya", "Noor"], words: "anvil" },
    { names: ["Priya"], words: "quilt" },
  ]);
});
