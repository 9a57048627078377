import type { Page } from "playwright-core";
import { describe, expect, test } from "vitest";

import { findings } from "./axe";
import { foldFaults } from "./fold";
import { ADDRESS, isAt, nameCluster, planUpToMoney, press } from "./setup";
import { within } from "./window";

const risksOn = (page: Page): Promise<string> => page.getByRole("list", { name: "Risks" }).first().innerText();

describe("the risks of a plan", () => {
  test("come before the organizer can invite anyone", () =>
    within({ scenario: "empty", at: "/plan" }, async (window) => {
      const { page } = window;
      await planUpToMoney(page, "Family");
      await page.getByLabel("Withdrawal address").fill(ADDRESS);
      await press(page, "Next");
      await isAt(page, "Know the risks");
      expect(await risksOn(page)).toMatch(/slashed[^]*first deposit[^]*Izar/);
      await page.getByText("The other operators can see your node's IP address").waitFor();
      expect([await foldFaults(window, undefined), await findings(window)]).toEqual([[], []]);
      expect(await window.asked("plan_cluster")).toBe(0);
      await press(page, "Back");
      expect(await page.getByLabel("Withdrawal address").inputValue()).toBe(ADDRESS);
    }));

  test("are about computers if all seats are the user's", () =>
    within({ scenario: "empty", at: "/plan" }, async (window) => {
      const { page } = window;
      await page.evaluate(() => {
        localStorage.setItem("hearth.draft.seats", JSON.stringify({ kinds: "me,own,own" }));
        localStorage.setItem("hearth.draft.plan", JSON.stringify({ size: "3" }));
      });
      await page.reload();
      await isAt(page, "Name this computer");
      await press(page, "Next");
      await page.getByText("2 of 3 computers must be online").waitFor();
      await nameCluster(page, "Mine");
      await page.getByLabel("Withdrawal address").fill(ADDRESS);
      await press(page, "Next");
      expect(await risksOn(page)).toMatch(/We recommend four[^]*2 of the 3 computers, their SSH keys/);
      expect(await page.getByRole("group", { name: "Know the risks" }).innerText()).not.toMatch(/operator|friend/);
      expect(await foldFaults(window, undefined)).toEqual([]);
    }));

  test.each([
    ["1/friends", "even if you use a relay."],
    ["1/split-of-three", "even if you use a relay."],
    ["5/seat2", "even if you use a relay."],
    ["4/seat2", "any node on SSV Network"],
  ])("and who sees the IP address are in view before a guest takes the seat of %s", (link, who) =>
    within({ scenario: "empty", at: `/join/${link}` }, async (window) => {
      const { page } = window;
      expect(await risksOn(page)).toContain("Izar");
      expect(await page.getByText("can see your node's IP address").innerText()).toContain(who);
      expect(await foldFaults(window, "text=can see your node's IP address")).toEqual([]);
    }),
  );

  test("say beside an invitation link that it contains the IP address", () =>
    within({ scenario: "inviting", at: "/forming" }, async ({ page }) => {
      await press(page, "Invite an operator to seat 3");
      await page.getByRole("dialog").getByText("Anyone with an invitation link can see your node's IP").waitFor();
    }));
});
