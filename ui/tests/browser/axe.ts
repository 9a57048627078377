import axe from "axe-core";

import type { Window } from "./window";

type Found = { id: string; nodes: { target: unknown }[] };
type Axe = {
  run(root: Document, options: { resultTypes: string[]; runOnly?: string[] }): Promise<{ violations: Found[] }>;
};

/** Rules about colors, the only difference between the themes. */
export const COLOR_RULES = ["color-contrast", "link-in-text-block"];

/** Violations that axe finds, by all of its rules or by these. */
export async function findings({ page }: Window, runOnly?: string[]): Promise<string[]> {
  if (!(await page.evaluate(() => "axe" in globalThis))) await page.evaluate(axe.source);
  const violations = await page.evaluate(
    async (rules) => {
      const { axe } = globalThis as unknown as { axe: Axe };
      // Describing every element that follows the rules takes long.
      return (await axe.run(document, { resultTypes: ["violations"], ...rules })).violations;
    },
    runOnly === undefined ? {} : { runOnly },
  );
  return violations.map(({ id, nodes }) => `${id}: ${nodes.map(({ target }) => String(target)).join(", ")}`);
}
