import { expect, test } from "vitest";

test("no two modules have the same import path on Windows and macOS, which ignore letter case", () => {
  const files = Object.keys(import.meta.glob("../../src/**/*.{ts,svelte}", { query: "?raw" }));
  const paths = files.map((file) => file.replace(/\.ts$/, "").toLowerCase());

  expect(paths.length).toBeGreaterThan(100);
  expect(paths.filter((path, index) => paths.indexOf(path) !== index)).toEqual([]);
});
