import { describe, expect, test } from "vitest";

import { findings } from "./axe";
import { foldFaults } from "./fold";
import { ADDRESS, CLIENTS, isAt, nameCluster, press, runHere, skipComputer } from "./setup";
import { eventually, within } from "./window";

describe("a staker with computers of their own", () => {
  test("fills every seat with them, and is never told to call anyone", () =>
    within({ scenario: "empty" }, async (window) => {
      const { page } = window;
      await press(page, "Start", /^A new validator/, "Next", "Use my own computers", "Use these seats");
      await nameCluster(page, "Attic");
      await page.getByLabel("Withdrawal address").fill(ADDRESS);
      await press(page, "Next", "Save the plan");
      await skipComputer(page);
      await isAt(page, "Add your other computers");

      await press(page, "Add a computer to seat 2");
      const dialog = page.getByRole("dialog");
      const copy = dialog.getByRole("button", { name: "Copy command" });
      await dialog.getByLabel("Beacon node URL for that computer").fill("attic");
      await dialog.getByText("Enter a URL such as").waitFor();
      expect(await copy.getAttribute("aria-disabled")).toBe("true");
      await dialog.getByLabel("Beacon node URL for that computer").fill("http://attic:5052");
      await copy.click();
      await eventually(async () => {
        const copied = await page.evaluate(() => navigator.clipboard.readText());
        expect(copied).toMatch(/'http:\/\/attic:5052' && hearth cluster join 'hearth:\/\/join\/1\/seat2/);
      });
      await page.keyboard.press("Escape");

      for (let beat = 0; beat < 8; beat += 1) await window.advance(1_000);
      await isAt(page, "Compare the words on each computer");
      expect(await page.innerText("main")).not.toMatch(/friend|phone call|\bcall\b/i);
      await press(page, "They match");
      for (let beat = 0; beat < 14; beat += 1) await window.advance(1_000);
      await page.getByText("All of your computers are ready.").waitFor();
      await press(page, "Start the key ceremony");
      await page.getByText("Keep all of your computers on.").waitFor();
      for (let beat = 0; beat < 9; beat += 1) await window.advance(1_000);
      await page.getByText("Next, test a backup of each computer").waitFor();
    }));

  test("picks a saved server, which shows the plan before it takes the seat", () =>
    within({ scenario: "own:inviting", at: "/forming" }, async ({ page }) => {
      await press(page, "Add a computer to seat 3");
      await page.getByRole("dialog").getByRole("button", { name: "sam@cupboard", exact: true }).click();
      await page.waitForURL(/#\/join\/1\/seat3/);
    }));

  test("confirms their own invitation, instead of saying that they know its sender", () =>
    within({ scenario: "own:empty", at: "/join/1/friends" }, async ({ page }) => {
      await page.getByText("I created this invitation myself").waitFor();
      expect(await page.innerText("main")).not.toContain("You aren't paid");
      expect(await page.getByRole("button", { name: "Take this seat" }).getAttribute("aria-disabled")).toBe("true");
    }));

  test("can say on a second computer's app that the invitation is their own", () =>
    within({ scenario: "empty", at: "/join/1/friends" }, async ({ page }) => {
      await press(page, "I created this invitation on another computer");
      await page.getByText("I created this invitation myself").waitFor();
    }));

  test("leaves no mark of a plan that they cancel", () =>
    within({ scenario: "own:inviting", at: "/forming" }, async ({ page }) => {
      await press(page, "Cancel this cluster…");
      await page.getByRole("dialog").getByRole("button", { name: "Cancel the cluster" }).click();
      await eventually(async () => {
        expect(await page.evaluate(() => localStorage.getItem("hearth.own-computers"))).toBe("[]");
      });
    }));

  test("can give a seat to a friend after all", () =>
    within({ scenario: "own:inviting", at: "/forming" }, async ({ page }) => {
      await press(page, "Add a computer to seat 3");
      await page.getByText("Other options", { exact: true }).click();
      await page.getByRole("button", { name: "Invite a friend instead" }).click();
      await page.getByRole("button", { name: "Copy message" }).waitFor();
      await page.keyboard.press("Escape");
      await isAt(page, "Fill the seats");
      await page.getByRole("button", { name: "Add a computer to seat 4" }).waitFor();
    }));

  test("gets no command for an existing validator without a beacon node, and only types its URL once", () =>
    within({ scenario: "own:inviting-split", at: "/forming" }, async ({ page }) => {
      await press(page, "Add a computer to seat 3");
      const dialog = page.getByRole("dialog");
      const url = dialog.getByLabel("Beacon node URL for that computer", { exact: true });
      await dialog.getByRole("button", { name: "sam@cupboard", exact: true, disabled: false }).waitFor();
      expect(await dialog.getByRole("button", { name: "Copy command" }).getAttribute("aria-disabled")).toBe("true");
      expect(await dialog.locator("textarea").count()).toBe(0);
      await url.fill("http://localhost:5052");
      await page.keyboard.press("Escape");

      await press(page, "Add a computer to seat 4");
      expect(await dialog.locator("textarea").inputValue()).toMatch(/'http:\/\/localhost:5052' .*seat4/);
      await url.fill("https://provider.example/api-key");
      await page.keyboard.press("Escape");

      await press(page, "Add a computer to seat 3");
      expect(await url.inputValue(), "it was meant for one computer").toBe("");
    }));

  test("gets a beacon node for an existing validator's seat, and comes straight back to it", () =>
    within({ scenario: "own:new", at: "/join/1/split" }, async (window) => {
      const { page } = window;
      await runHere(page);
      await page.getByText("you need a synced beacon node").waitFor();
      expect(await foldFaults(window, undefined)).toEqual([]);
      await press(page, "Find or set up a beacon node");
      await isAt(page, CLIENTS);
      expect(await page.innerText("[data-seat='2'] .name")).toBe("you");
      await press(page, "Use it");
      await window.advance(1_000);
      await page.getByRole("button", { name: "Take this seat" }).waitFor();
      expect(await foldFaults(window, undefined)).toEqual([]);
    }));

  test("still sees the button and the name after the seat was refused", () =>
    within({ scenario: "own:empty", at: "/join/1/split-unchecked" }, async (window) => {
      const { page } = window;
      await page.getByLabel("I created this invitation myself").check();
      await press(page, "Take this seat");
      await page.getByText("No beacon node is responding").waitFor();
      expect(await foldFaults(window, undefined)).toEqual([]);
    }));

  test("sees no deposit among the steps of an existing validator's seat", () =>
    within({ scenario: "own:empty", at: "/join/1/split" }, async ({ page }) => {
      await page.getByText("Your validator's stake.").waitFor();
      expect(await page.innerText("nav ol")).toMatch(/Back up\s+\d+\s+First duty/);
    }));

  test("sees no deposit in the key ceremony of a split", () =>
    within({ scenario: "own:ceremony-split", at: "/forming" }, async ({ page }) => {
      await page.getByText("Signing with the new key shares").waitFor();
      expect(await page.innerText("main")).not.toMatch(/deposit/i);
    }));

  test("isn't offered a server that already has a seat", () =>
    within({ scenario: "own:inviting", at: "/forming" }, async ({ page }) => {
      await press(page, "Add a computer to seat 3");
      await page
        .getByRole("dialog")
        .getByRole("button", { name: /^sam@office/ })
        .waitFor();
      expect(await page.getByRole("dialog").innerText()).not.toContain("sam@attic");
    }));

  test("checks their computers' clients, instead of asking them", () =>
    within({ scenario: "own:calm", at: "/diversity" }, async ({ page }) => {
      await page.getByText("Check there, then enter them in the table.").waitFor();
      expect(await page.innerText("main")).not.toContain("Ask the others");
    }));

  test("isn't told to message an offline computer", () =>
    within({ scenario: "own:dark", at: "/alerts" }, async ({ page }) => {
      await page.getByText("Check that Maya is on and connected.").waitFor();
      if ((await page.locator("article ol").count()) === 0) await page.getByText("What to do", { exact: true }).click();
      await page.getByRole("checkbox", { name: "Check that Maya is on and connected." }).waitFor();
      expect(await page.innerText("main")).not.toMatch(/Message Maya|Hi Maya|Copy message|Ask the other/);
    }));

  test("sees no friend in the ring before choosing who takes the seats", () =>
    within({ scenario: "empty", at: "/existing" }, async ({ page }) => {
      expect(await page.innerText("[data-seat='2'] .name")).toBe("Seat 2");
    }));

  test("isn't sent to seat 1 from seat 1, and learns that a home network needs no relay", () =>
    within({ scenario: "own:unreachable", at: "/forming" }, async ({ page }) => {
      await page.getByText("you don't need a relay").waitFor();
      expect(await page.innerText("main")).not.toContain("the one in seat 1");
    }));

  test("reads who controls the withdrawal address right below it", () =>
    within({ scenario: "own:agreeing-split", at: "/forming" }, async ({ page }) => {
      await page.getByText("This is a regular account.").waitFor();
      expect(await page.innerText("main")).toMatch(
        /Fee recipient[^]*Withdrawal address[^]*regular account[^]*Validator key/,
      );
    }));

  test("can switch to the computer in seat 1 to add the others", () =>
    within({ scenario: "own:offline", at: "/forming" }, async (window) => {
      const { page } = window;
      const toFirst = page.getByRole("button", { name: "Switch to This computer" });
      await page.locator("main").getByText("Add them from the one in seat 1.").waitFor();
      expect(await toFirst.count(), "it's already shown").toBe(0);
      await press(page, "Switch to sam@attic");
      await page.getByRole("banner").getByRole("link", { name: "sam@attic" }).waitFor();
      await page.evaluate(() => (location.hash = "#/forming"));
      await toFirst.waitFor();
      expect(await foldFaults(window, undefined)).toEqual([]);
      expect(await findings(window)).toEqual([]);
      await toFirst.click();
      await page.getByRole("banner").getByRole("link", { name: "sam@attic" }).waitFor({ state: "detached" });
    }));
});
