import { describe, expect, test } from "vitest";

import { groupsOf } from "../../src/lib/hex";
import { KEYS, press } from "./setup";
import { eventually, within } from "./window";

describe("an owner with a server", () => {
  test("answers a prompt, and gets the missing step as a command", () =>
    within({ scenario: "empty" }, async ({ page }) => {
      await page.click("text=Connect to my server");
      await page.getByLabel("Server", { exact: true }).fill("sam@cupboard");
      await page.keyboard.press("Enter");
      await page.getByLabel("Your answer").fill("secret");
      await page.keyboard.press("Enter");
      await page.getByText("sudo apt install").waitFor();
      await press(page, "Check again");
      expect(await page.getByLabel("Your answer").inputValue()).toBe("");
      await page.keyboard.press("Escape");
      await page.getByText("You are not signed in.").waitFor();
    }));

  test("gets a download command if the app knows its repository", () =>
    within({ at: "/server", scenario: "published-app" }, async ({ page }) => {
      await page.getByLabel("Server", { exact: true }).fill("sam@cupboard");
      await page.keyboard.press("Enter");
      await page.getByLabel("Your answer").fill("secret");
      await page.keyboard.press("Enter");

      await page.getByText("/releases/download/").waitFor();
      expect(await page.innerText("main")).not.toContain("copy it to the server");
    }));

  test("reads the server's banner as plain text while the login waits", () =>
    within({ scenario: "empty", at: "/server" }, async ({ page }) => {
      await page.getByLabel("Server", { exact: true }).fill("sam@cupboard.ts.net");
      await page.keyboard.press("Enter");
      expect(await page.getByLabel("Message from the server").inputValue()).toContain("https://login.tailscale.com");
      expect(await page.locator("a[href*=tailscale]").count()).toBe(0);
    }));

  test("types paths of the server, chooses backups here, and saves one that waits", () =>
    within({ scenario: "server:empty", at: "/move-in" }, async (window) => {
      const { page } = window;
      const dialogs = page.getByRole("button", { name: /^Choose/ });
      await page.getByText("(on sam@cupboard)").first().waitFor();
      expect(await dialogs.count()).toBe(0);
      expect(await page.innerText("main")).toContain("encrypted for your server");

      await window.open({ scenario: "server:empty", at: "/bring-back" });
      await dialogs.waitFor();
      await press(page, "Save it");
      await page.getByText("has not reached this computer").waitFor({ state: "detached" });

      await window.open({ scenario: "server:empty", at: "/settings/alerts" });
      await page.getByText("your server: UTC−03:30").waitFor({ state: "attached" });
    }));

  test("reads what a hostile server can take, and sees the whole key that a friend can read out", () =>
    within({ scenario: "server:deposit-ready", at: "/deposit" }, async (window) => {
      const { page } = window;
      const key = KEYS["1284310"];
      const groupsIn = (part: string): Promise<string[]> =>
        page.locator(part).locator(".hex").first().locator("span").allInnerTexts();
      await window.unfold("Validator keys");
      const ofFriend = await groupsIn("main details[open]");
      expect(ofFriend).toEqual(groupsOf(key));

      await press(page, "Deposit with your wallet");
      await page.getByText("Someone who controls your server can take this whole amount").waitFor();
      expect(await groupsIn("dialog")).toEqual(ofFriend);
      expect(await page.locator("dialog").evaluate((it) => it.scrollHeight - it.clientHeight), "it fits").toBe(0);

      await press(page, "Sign in the browser");
      await page.getByText("Decoded by the app").waitFor();
      expect(await groupsIn("dialog")).toEqual(ofFriend);

      await page.click("dialog .hex");
      await page.keyboard.press("ControlOrMeta+C");
      await eventually(async () => {
        expect(await page.evaluate(() => navigator.clipboard.readText()), "a copy has no gaps").toBe(key);
      });
    }));
});
