import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";

import { expect, test } from "vitest";

import { texts } from "../../src/lib/messages";
import { TERMS } from "../../src/model/glossary";

function sources(folder: string): string {
  return readdirSync(folder)
    .map((name) => join(folder, name))
    .map((path) =>
      statSync(path).isDirectory() ? sources(path) : /\.(ts|svelte)$/.test(path) ? readFileSync(path, "utf8") : "",
    )
    .join("\n");
}

const text = sources("src");

test("every text of the window is used", () => {
  // `KEY.own` and `KEY.mixed` are variants of `KEY` for a cluster with the user's own computers.
  const baseOf = (key: string): string => {
    const base = key.replace(/\.(own|mixed)$/, "");
    return base in texts ? base : key;
  };
  const stems = [...new Set(Object.keys(texts).map((key) => baseOf(key).replace(/\.(one|other)$/, "")))];
  // The last part of a key can be a value, such as in `severity.${severity}`.
  const isUsed = (key: string): boolean =>
    text.includes(`"${key}"`) || text.includes(`\`${key.replace(/[^.]+$/, "")}\${`);
  expect(
    stems.filter((stem) => !isUsed(stem) && !isUsed(`${stem}.one`) && !(`${stem}.one` in texts && isUsed(stem))),
  ).toEqual([]);
});

test("every singular text has a plural", () => {
  const keys = new Set(Object.keys(texts));
  const alone = [...keys].filter((key) => key.endsWith(".one") && !keys.has(key.replace(/one$/, "other")));
  expect(alone).toEqual([]);
});

test("every explained term is in the glossary of the documents", () => {
  const glossary = readFileSync("../docs/glossary.md", "utf8");
  const unknown = Object.values(TERMS).filter(({ word }) => !glossary.includes(`| ${texts[word]} |`));
  expect(unknown).toEqual([]);
});

test("no text is shown as markup", () => {
  expect(text).not.toMatch(/\{@html|innerHTML/);
});
