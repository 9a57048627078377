import { describe, expect, test } from "vitest";

import { press } from "./setup";
import { within } from "./window";

describe("an owner whose server becomes unreachable", () => {
  test("is warned at once, and sees nothing that looks good until it is back", () =>
    within({ scenario: "server:cut-off" }, async (window) => {
      const { page } = window;
      const verdict = page.getByRole("region", { name: "Status", exact: true });
      const warning = page.getByText("Hearth can't tell whether your node is signing.");
      const colorOfDuty = (): Promise<string> =>
        page
          .locator("main ol a svg")
          .first()
          .evaluate((mark) => getComputedStyle(mark).color);
      await page.getByRole("banner").getByRole("link", { name: "sam@cupboard" }).waitFor();
      await verdict.waitFor();
      const green = await colorOfDuty();

      // The last view is still recent at this point.
      await window.advance(6_000);
      await warning.waitFor();
      expect(await verdict.count()).toBe(0);
      expect(await page.innerText("main"), "a running validator is at stake").not.toContain("setup wasn't finished");
      expect(await colorOfDuty()).not.toBe(green);
      await page.getByRole("link", { name: "Alerts unknown" }).waitFor();

      await press(page, "Check again");
      await window.advance(1_000);
      await verdict.waitFor();
      expect(await warning.count()).toBe(0);
    }));

  test("is pointed to the other nodes that respond", () =>
    within({ scenario: "server:cut-off-one" }, async (window) => {
      const { page } = window;
      await page.getByRole("region", { name: "Status", exact: true }).waitFor();
      await window.advance(6_000);
      await page.getByText("Your other nodes may show").waitFor();
      expect(await page.getByRole("button", { name: /^Switch to/ }).allInnerTexts()).toEqual(["sam@cellar"]);
      await press(page, "Switch to sam@cellar");
      await page.getByRole("banner").getByRole("link", { name: "sam@cellar" }).waitFor();
    }));
});
