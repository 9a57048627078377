import { describe, expect, test } from "vitest";

import { planUpToMoney, press } from "./setup";
import { eventually, within } from "./window";

describe("a person who practices", () => {
  test("gets the practice wallet’s address at its field, and only in a rehearsal", () =>
    within({ scenario: "rehearsal:empty", at: "/plan" }, async (window) => {
      const { page } = window;
      const field = page.getByLabel("Withdrawal address");
      await planUpToMoney(page, "Family");
      await press(page, "Use the practice wallet");
      expect(await field.inputValue()).toMatch(/^0x7e57/);
      await window.open({ scenario: "empty", at: "/plan" });
      await planUpToMoney(page, "Family");
      await field.waitFor();
      expect(await page.innerText("main")).not.toContain("practice wallet");
    }));

  test("sees no values that a real wallet could send", () =>
    within({ scenario: "rehearsal:deposit-ready", at: "/deposit" }, async ({ page }) => {
      await press(page, "Yes, it's mine", "Deposit with your wallet");
      await page.getByText("Confirm in the practice wallet").waitFor();
      expect(await page.innerText("dialog")).toMatch(/^Practice run, no real ETH/);
      // The validator's key is there to be compared, and is no transaction.
      const text = await page.textContent("dialog");
      expect(text?.replace(/Validator key\s*0x[\da-f]{96}/, "")).not.toMatch(/[\da-f]{40}/i);
    }));

  test("restores a backup without looking for its file", () =>
    within({ scenario: "rehearsal:empty", at: "/bring-back" }, ({ page }) =>
      eventually(async () => {
        expect(await page.getByLabel("Backup file", { exact: true }).inputValue()).toBe("/home/sam/chosen");
      }),
    ));

  test("sees a simulated month, which a real cluster never shows, and leaves to start a real one", () =>
    within({ scenario: "first-hour", at: "/earnings" }, async (window) => {
      const { page } = window;
      const days = page.getByRole("table", { name: "Earnings over time" }).getByRole("rowheader");
      await page.getByRole("slider").waitFor();
      expect(await days.count()).toBe(1);
      expect(await page.innerText("body")).not.toMatch(/Simulated|APR|real cluster/);

      await window.open({ scenario: "rehearsal:first-hour", at: "/earnings" });
      await page.getByText("Yearly rate (APR)").waitFor();
      expect(await days.count()).toBe(30);
      expect(await page.innerText("main")).toMatch(/Simulated[^]*Actually earned in this practice run\s+\+0\.0002 ETH/);

      await page.getByRole("button", { name: "Start a real cluster" }).click();
      await page.getByRole("button", { name: "Leave and start" }).click();
      await page.waitForSelector("text=Leave practice", { state: "detached" });
      await eventually(() => {
        expect(page.url()).toMatch(/#\/start/);
        return Promise.resolve();
      });
    }));

  test("stops an operator in the demo and leaves the demo", () =>
    within({ scenario: "empty" }, async (window) => {
      const { page } = window;
      await page.click("text=See a running cluster");
      await page.waitForSelector("text=Leave practice");
      await window.advance(1_000);
      await page.click("text=Stop Maya");
      await window.advance(1_000);
      await page.waitForSelector("header .state:has-text('3 of 4')");
      await page.click("text=Start Maya");
      await window.advance(1_000);
      await page.waitForSelector("header .state:has-text('4 of 4')");
      await page.click("text=Leave practice");
      await page.waitForSelector("text=Leave practice", { state: "detached" });
      await window.advance(1_000);
      await page.waitForSelector("header .state:has-text('No cluster yet')");
      expect(await page.isVisible("text=Leave practice")).toBe(false);
    }));

  test("can stop an operator of the demo after a first try failed", () =>
    within({ scenario: "empty" }, async (window) => {
      const { page } = window;
      await page.click("text=See a running cluster");
      await page.waitForSelector("text=Leave practice");
      await window.advance(1_000);
      const stop = page.locator("button:not([aria-disabled=true])", { hasText: "Stop Maya" });
      await window.act("lose");
      await stop.click();
      await page.getByText("The practice run isn't responding.").waitFor();
      await window.act("return");
      await stop.click();
      await window.advance(1_000);
      await page.waitForSelector("header .state:has-text('3 of 4')");
    }));
});
