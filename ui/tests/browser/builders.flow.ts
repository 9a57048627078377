import { describe, expect, test } from "vitest";

import { findings } from "./axe";
import { eventually, within } from "./window";

const at = "/settings/advanced";

describe("an operator who uses builders", () => {
  test("sees how many operators use each builder, and shares their own list", () =>
    within({ at, scenario: "builders" }, async ({ page }) => {
      const row = (host: string) => page.getByRole("row", { name: host }).innerText();
      expect(await row("titan.example")).toContain("2 of 4 operators, 3 needed (1 unknown) Unconfirmed");
      expect(await row("swift.example")).toContain("1 of 4 operators, 3 needed (1 unknown) Too few");

      await page.getByRole("switch", { name: "Share my builders", checked: false }).click();
      await page.getByRole("switch", { name: "Share my builders", checked: true }).waitFor();
    }));

  test("adopts the builders that they read, and keeps their own URL", () =>
    within({ at, scenario: "builders" }, async (window) => {
      const { page } = window;
      await page.getByRole("button", { name: "Review Maya's list" }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByText("https://swift.example:8443").waitFor();
      expect(await dialog.innerText()).not.toContain("shared stake");
      expect(await findings(window)).toEqual([]);

      await window.act("peer-changes-builders");
      await page.locator("td", { hasText: "other.example" }).waitFor();
      await dialog.getByRole("button", { name: "Add 1 builder" }).click();
      await eventually(async () => {
        expect(await page.getByLabel("Builders", { exact: true }).inputValue()).toBe(
          "https://titan.example/v1/my-key, https://swift.example:8443",
        );
      });
      await page.getByText("Added to your list. Restart your node").waitFor();
    }));

  test("is warned about a shared stake, and builders stay off after adopting a list", () =>
    within({ at, scenario: "builders-shared" }, async ({ page }) => {
      const accept = (checked: boolean) => page.getByRole("switch", { name: "Accept bids from builders", checked });
      await accept(true).click();
      await accept(false).waitFor();

      await page.getByRole("button", { name: "Review Maya's list" }).click();
      const dialog = page.getByRole("dialog");
      await dialog.getByText("could keep that block's fees for themselves").waitFor();
      await dialog.getByRole("button", { name: "Add 1 builder" }).click();
      await dialog.waitFor({ state: "detached" });
      expect(await accept(false).count()).toBe(1);
    }));
});
