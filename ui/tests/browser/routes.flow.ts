import { describe, expect, test } from "vitest";

import { COLOR_RULES, findings } from "./axe";
import { faultsAt } from "./controls";
import { foldFaults } from "./fold";
import { SCREENS } from "./routes";
import { SMALLEST, within } from "./window";

describe("every screen", () => {
  // Opening a screen takes long, so each opens once.
  test.each(SCREENS)(
    "$name shows its answer first, and works in both themes, in small windows and without a mouse",
    ({ at, scenario, click, answer }) =>
      within({ scenario: scenario ?? "calm", at }, async (window) => {
        const { page } = window;
        await window.advance(20_000);
        expect(await foldFaults(window, answer), "first screen").toEqual([]);
        for (const what of [click ?? []].flat()) await page.click(what);
        // The checks below skip content that is folded.
        await page.evaluate(() => {
          for (const fold of document.querySelectorAll<HTMLDetailsElement>("main details")) fold.open = true;
        });
        expect(await findings(window), "axe, light").toEqual([]);
        await page.emulateMedia({ colorScheme: "dark" });
        expect(await findings(window, COLOR_RULES), "axe, dark").toEqual([]);
        expect(await faultsAt(window, SMALLEST), "smallest window").toEqual([]);
        // Half the size equals 200 % zoom.
        expect(
          await faultsAt(window, { width: SMALLEST.width / 2, height: SMALLEST.height / 2 }),
          "200 % zoom",
        ).toEqual([]);
      }),
  );
});
