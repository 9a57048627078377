import type { Locator, Page } from "playwright-core";
import { describe, expect, test } from "vitest";

import { groupsOf } from "../../src/lib/hex";
import { CLIENTS, isAt, KEYS, press, runHere } from "./setup";
import { eventually, within, type Window } from "./window";

const INVITED = "Sam has invited you to “Sunday hearth”";
const CONNECT = "Connect to your server";

const serverField = (page: Page): Locator => page.getByLabel("Server", { exact: true });
const doneSteps = (page: Page): Locator => page.getByRole("list", { name: "Steps to connect" }).locator(".done");

async function enterPassword(page: Page, password: string): Promise<void> {
  await page.getByLabel("Password", { exact: true }).and(page.locator(":focus")).fill(password);
  await page.keyboard.press("Enter");
}

/** Signs in to a new server, which lacks Hearth. */
async function signIn(page: Page, name = "sam@cupboard"): Promise<void> {
  await serverField(page).fill(name);
  await page.keyboard.press("Enter");
  await press(page, "Yes, connect");
  await enterPassword(page, "secret");
  await page.getByText(`Signed in to ${name}`).waitFor();
}

/** Goes from the question of where the node runs to a server whose service is still off. */
async function connect(page: Page): Promise<void> {
  await press(page, /^On my server/);
  await serverField(page).and(page.locator(":focus")).waitFor();
  await signIn(page);
  await press(page, "Check again");
  await page.getByRole("dialog").waitFor();
  expect(await doneSteps(page).count(), "signing in stays ticked").toBe(1);
  await enterPassword(page, "secret");
  await page.getByText("systemctl enable --now").waitFor();
}

async function startService(window: Window): Promise<void> {
  await window.act("return");
  await window.page.getByText("Your server is ready").waitFor();
  await press(window.page, "Continue");
}

describe("the server as a step of the setup", () => {
  test.each([
    ["clicked", "/join/1/friends"],
    ["pasted", "/join"],
  ])("keeps a %s invitation until the seat is taken on the server", (how, at) =>
    within({ scenario: "new", at }, async (window) => {
      const { page } = window;
      if (how === "pasted") await page.getByLabel("Link", { exact: true }).fill("Join us: hearth://join/1/friends");
      await isAt(page, INVITED);
      expect(await page.getByRole("button", { name: "Take this seat" }).count()).toBe(0);

      await connect(page);
      expect(await doneSteps(page).count()).toBe(2);
      expect(await page.innerText("main"), "it doesn't look like a crash").not.toMatch(/respond|validator|report/);

      // Neither a reload nor Home leads away from the unfinished connection.
      if (how === "clicked") await page.reload();
      await page.getByRole("link", { name: /^Home/ }).click();
      await page.waitForURL(/#\/server$/);
      await isAt(page, CONNECT);

      await startService(window);
      await isAt(page, INVITED);
      await page.getByText("Your node runs on sam@cupboard.").waitFor();
      await page.getByLabel("Your name", { exact: true }).fill("Maya");
      await page.getByRole("checkbox").check();
      await press(page, "Take this seat");
      await isAt(page, CLIENTS);
      expect(await page.evaluate(() => JSON.stringify([{ ...localStorage }, { ...sessionStorage }]))).not.toContain(
        "friends",
      );
    }),
  );

  test("comes first for an organizer, who then continues with the plan", () =>
    within({ scenario: "new" }, async (window) => {
      await press(window.page, "Start");
      await connect(window.page);
      await startService(window);
      await isAt(window.page, "What do you want to run?");
    }));

  test("takes no server from a link", () =>
    within({ scenario: "new", at: "/join/1/friends/server?server=eve@evil&destination=eve@evil" }, async (window) => {
      const { page } = window;
      await isAt(page, INVITED);
      expect(await page.locator("main button.first").count(), "neither answer is preselected").toBe(0);
      await press(page, /^On my server/);
      expect(await serverField(page).inputValue()).toBe("");

      await window.open({ scenario: "new", at: "/server?destination=eve@evil&typed=eve@evil" });
      expect(await serverField(page).inputValue()).toBe("");
      expect(await page.innerText("body")).not.toContain("evil");
    }));

  test("leads back to the invitation and a running local node", () =>
    within({ scenario: "new", at: "/join/1/friends" }, async (window) => {
      const { page } = window;
      await connect(page);
      await press(page, "Back");
      await serverField(page).waitFor();
      await window.advance(1_000);
      await press(page, "Back");
      await runHere(page);
      await page.getByText("Your node runs on this computer.").waitFor();
      await press(page, "Change");
      await page.getByRole("heading", { name: "Where will your node run?" }).waitFor();
    }));

  test("asks again after an abandoned connection, and then keeps no invitation", () =>
    within({ scenario: "empty", at: "/server" }, async ({ page }) => {
      await signIn(page);
      await page.evaluate(() => (location.hash = "#/join/1/friends"));
      await press(page, /^On my server/);
      await isAt(page, CONNECT);

      await page.goBack();
      await runHere(page);
      expect(await page.evaluate(() => JSON.stringify(Object.entries(sessionStorage)))).not.toContain("friends");
    }));

  test("says that a password was wrong, and forgets that after a cancellation", () =>
    within({ scenario: "connect-password", at: "/server" }, async ({ page }) => {
      await press(page, "Connect");
      await enterPassword(page, "guess");
      await page.getByText("That password didn't work").waitFor();
      expect(await page.getByLabel("Password", { exact: true }).inputValue()).toBe("");

      await page.keyboard.press("Escape");
      await page.getByText("You're not signed in.").waitFor();
      await press(page, "Connect");
      await page.getByLabel("Password", { exact: true }).waitFor();
      expect(await page.getByRole("alert").count()).toBe(0);
    }));

  test("marks a prompt that imitates ssh as the server's", () =>
    within({ scenario: "connect-server-prompt", at: "/server" }, async ({ page }) => {
      await press(page, "Connect");
      await page.getByText("This text comes from the server").waitFor();
      expect(await page.innerText("dialog")).not.toContain("Unlock your SSH key");
    }));

  test("names the package and how to copy it, or a download if the app knows its repository", () =>
    within({ scenario: "empty", at: "/server" }, async (window) => {
      const { page } = window;
      await signIn(page);
      await page.getByText("scp hearth_0.1.0_*.deb sam@cupboard:").waitFor();
      // The manual is part of the package, so it has a link even without a repository.
      await page.getByRole("link", { name: "Install on another distribution" }).waitFor();

      await window.open({ scenario: "published-app", at: "/server" });
      await signIn(page);
      await page.getByText("/releases/download/").waitFor();
      expect(await page.innerText("main")).not.toContain("scp");
    }));
});

describe("an owner with several nodes", () => {
  const nodeList = (page: Page): Locator => page.getByRole("navigation", { name: "Your nodes" });

  async function switchTo(page: Page, name: string): Promise<void> {
    await nodeList(page).getByRole("button", { name }).press("Enter");
    await nodeList(page).locator("[aria-current]", { hasText: name }).waitFor();
  }

  /** Fills in the connection page for a server whose service is still off. */
  async function addShed(page: Page): Promise<void> {
    await isAt(page, "Add a server");
    await signIn(page, "sam@shed");
    await press(page, "Check again");
    await page.getByRole("dialog").getByText("Signing in to sam@shed").waitFor();
    await enterPassword(page, "secret");
    await page.getByText("systemctl enable --now").waitFor();
  }

  test("sees each node's state, and which node an action affects", () =>
    within({ scenario: "nodes:calm" }, async ({ page }) => {
      const rows = await nodeList(page).getByRole("listitem").allInnerTexts();
      expect(rows.map((row) => row.replace(/\s+/g, " ").trim())).toEqual([
        "This computer OK",
        "sam@cupboard No cluster",
        "sam@attic Waiting for you",
        "sam@office Unreachable",
      ]);

      await switchTo(page, "sam@cupboard");
      await page.evaluate(() => (location.hash = "#/settings/node/running"));
      await press(page, "Restart…");
      const restart = page.getByRole("dialog", { name: "Restart the node on sam@cupboard" });
      await restart.getByRole("status").first().waitFor();
      const sentence = await restart.getByRole("status").first().innerText();
      expect((await restart.innerText()).split(sentence).length - 1, "it's said once").toBe(1);

      await restart.getByRole("button", { name: "Stop node…" }).click();
      await page.getByRole("dialog", { name: "Stop the node on sam@cupboard" }).waitFor();
    }));

  test("switches within the setup, and lands on the other node's next step", () =>
    within({ scenario: "nodes:agreeing", at: "/forming" }, async ({ page }) => {
      await switchTo(page, "sam@attic");
      await page.waitForURL(/#\/(forming|setup\/(clients|boot|phone))$/);
    }));

  test("is still known as the owner of the other seats on a server's page", () =>
    within({ scenario: "own:agreeing", at: "/forming" }, async ({ page }) => {
      const heading = await page.innerText("main h1");
      expect(heading).not.toContain("friends");
      await switchTo(page, "sam@cupboard");
      await page.evaluate(() => (location.hash = "#/forming"));
      await isAt(page, heading);
    }));

  // Shows: separate-nodes
  test("finds a draft only on the node where it was typed", () =>
    within({ scenario: "nodes:new" }, async ({ page }) => {
      const typedOn = async (name: string): Promise<string> => {
        await switchTo(page, name);
        await nodeList(page).getByRole("button", { name: "Add a server" }).click();
        return serverField(page).inputValue();
      };
      expect(await typedOn("sam@cupboard")).toBe("");
      await serverField(page).fill("half-typed");

      expect(await typedOn("sam@attic")).toBe("");
      expect(await typedOn("This computer")).toBe("");
      expect(await typedOn("sam@cupboard")).toBe("half-typed");
    }));

  // Shows: separate-nodes
  test("gets an invitation only on the server that it was meant for", () =>
    within({ scenario: "nodes:new", at: "/join/1/friends" }, async (window) => {
      const { page } = window;
      await page.getByRole("button", { name: /^On sam@cupboard/ }).waitFor();
      expect(await page.locator("main button.first").count(), "no server is preselected").toBe(0);
      await press(page, /^On another server/);
      await addShed(page);

      await switchTo(page, "sam@cupboard");
      await page.getByRole("button", { name: "Start", exact: true }).waitFor();
      expect(page.url()).not.toContain("friends");

      await switchTo(page, "sam@shed");
      await startService(window);
      await isAt(page, INVITED);
      await page.getByText("Your node runs on sam@shed.").waitFor();
    }));

  test("adds a server from another server's page, and goes back to where that began", () =>
    within({ scenario: "nodes:calm" }, async ({ page }) => {
      await switchTo(page, "sam@cupboard");
      await page.evaluate(() => (location.hash = "#/alerts"));
      await page.locator("main h1", { hasText: /alert|health/i }).waitFor();
      await nodeList(page).getByRole("button", { name: "Add a server" }).click();
      await addShed(page);

      await press(page, "Back");
      await isAt(page, "Add a server");
      await press(page, "Back");
      await page.waitForURL(/#\/alerts$/);
      expect(await nodeList(page).locator("[aria-current]").innerText()).toContain("sam@cupboard");
      expect(await nodeList(page).innerText()).not.toContain("sam@shed");
    }));

  test("is warned about the nodes in use before restoring a backup", () =>
    within({ scenario: "nodes:empty", at: "/bring-back" }, async ({ page }) => {
      await page.getByText("another of your nodes (sam@attic, sam@office), stop that node first").waitFor();
    }));
});

describe("an owner with a server", () => {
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
      expect(await page.innerText("main")).toContain("a key tied to your server");

      await window.open({ scenario: "server:empty", at: "/bring-back" });
      await dialogs.waitFor();
      await press(page, "Save it");
      await page.getByText("hasn't been downloaded to this computer").waitFor({ state: "detached" });

      await window.open({ scenario: "server:empty", at: "/settings/alerts" });
      await page.getByText("your server's time zone (UTC−03:30)").waitFor({ state: "attached" });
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
      await page.getByText("Anyone who controls your server could steal this entire amount").waitFor();
      expect(await groupsIn("dialog")).toEqual(ofFriend);
      expect(await page.locator("dialog").evaluate((it) => it.scrollHeight - it.clientHeight), "it fits").toBe(0);

      await page.getByRole("dialog").getByText("On sam@cupboard", { exact: true }).waitFor();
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
