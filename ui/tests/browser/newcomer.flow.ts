import { describe, expect, test } from "vitest";

import { REAL_MONEY_WARNING } from "../../../crates/services/api/bindings/api";
import { chooseOwnPassphrase } from "./backup";
import { press } from "./setup";
import { SMALLEST, within, type Window } from "./window";

describe("a user without experience", () => {
  const copied = ({ page }: Window): Promise<string> => page.evaluate(() => navigator.clipboard.readText());

  test("sees that the node opens their clusters, not that there are none", () =>
    within({ scenario: "opening" }, async ({ page }) => {
      await page.getByText("Your clusters will appear here once they've loaded.").waitFor();
      expect(await page.getByText("Welcome to Hearth").count()).toBe(0);
      for (const at of ["/manage", "/charter", "/duties", "/compared", "/change-keys", "/keys"]) {
        await page.goto(page.url().replace(/#.*/, `#${at}`));
        await page.getByText("Your clusters will appear here once they've loaded.").waitFor();
        expect(await page.innerText("main"), at).not.toMatch(
          /you're in a cluster|aren't in a cluster|when you join|has no beacon node|have a beacon node|No beacon node is configured/,
        );
      }
    }));

  test("does not back up another cluster in place of a new one", () =>
    within({ at: "/clusters/0x9a/keys" }, async (window) => {
      const { page } = window;
      await page.getByText("Your node isn't running this cluster.").waitFor();
      expect(await page.getByLabel("Save as", { exact: true }).count()).toBe(0);
      await page.getByRole("button", { name: "All clusters" }).click();
      await page.getByRole("link", { name: "Sunday Supper" }).waitFor();
    }));

  // The type is general, because the warning will be empty one day.
  const warning: string = REAL_MONEY_WARNING;
  test.runIf(warning !== "")("sees the warning of the README before they plan with real money", () =>
    within({ scenario: "empty", at: "/plan" }, async ({ page }) => {
      await press(page, "Next");
      const shown = page.getByRole("alert").getByText(warning);
      expect(await shown.count()).toBe(0);
      await page.getByRole("radio", { name: "mainnet" }).check();
      await shown.waitFor();
    }),
  );

  test("learns that the beacon node follows another network, before the plan and before a seat", () =>
    within({ scenario: "on-mainnet", at: "/plan" }, async (window) => {
      await press(window.page, "Next");
      const warning = window.page
        .getByRole("alert")
        .getByText("Your beacon node is on mainnet, but this cluster needs hoodi.");
      expect(await warning.count()).toBe(0);
      await window.page.getByRole("radio", { name: "hoodi" }).check();
      await warning.waitFor();
      await window.open({ scenario: "on-mainnet", at: "/join/1/friends" });
      await warning.waitFor();
    }));

  test("finds a pasted invitation again after a look at the beacon nodes", () =>
    within({ scenario: "on-mainnet", at: "/join" }, async ({ page }) => {
      const link = page.getByLabel("Link", { exact: true });
      await link.fill("hearth://join/1/friends");
      await page.getByRole("link", { name: "Find or set up a beacon node" }).click();
      await page.waitForSelector("h1:has-text('Connect to Ethereum')");
      await page.getByRole("link", { name: /^Home/ }).click();
      await page.getByRole("button", { name: "Join" }).click();
      await page.waitForSelector("button:has-text('Take this seat')");
      expect(await link.inputValue()).toBe("hearth://join/1/friends");
    }));

  test("sees the invitation of a link as soon as the node answers", () =>
    within({ scenario: "gone", at: "/join/1/friends" }, async (window) => {
      await window.page.waitForSelector("h1:has-text('Join a cluster')");
      await window.act("return");
      await window.advance(1_000);
      await window.page.waitForSelector("h1:has-text('Sam has invited you')");
    }));

  test("starts or joins a further cluster from the list, the menu and the search", () =>
    within({}, async ({ page }) => {
      const menu = page.locator("header select");
      await menu.selectOption({ label: "All clusters" });
      await page.waitForSelector("h1:has-text('Clusters')");
      await page.locator("main").getByRole("button", { name: "Start a cluster" }).click();
      await page.waitForSelector("h1:has-text('What do you want to run?')");
      await menu.selectOption({ label: "Join a cluster" });
      await page.waitForSelector("h1:has-text('Join a cluster')");
      expect(await menu.locator("option:checked").innerText()).toBe("Sunday Supper");
      await menu.selectOption({ label: "Start a cluster" });
      await page.waitForSelector("h1:has-text('What do you want to run?')");
      expect(await menu.locator("option:checked").innerText()).toBe("Sunday Supper");
      await page.keyboard.press("Control+k");
      await page.keyboard.type("start a cl");
      await page.keyboard.press("Enter");
      await page.waitForSelector("h1:has-text('What name should the others see?')");
    }));

  test("sees problems of the computer once, not at each cluster", () =>
    within({ scenario: "troubled", at: "/clusters" }, async ({ page }) => {
      const computer = page.getByRole("region", { name: "Next task" });
      await computer.getByText("A beacon node isn't working").waitFor();
      const guild = page.locator("main li", { hasText: "Lighthouse Guild" });
      expect(await guild.innerText()).toContain("7 of 7 online");
      expect(await guild.innerText()).not.toContain("beacon");
    }));

  test("sees which of several clusters an alert is about", () =>
    within({ scenario: "several", at: "/alerts" }, async (window) => {
      await window.act("maya-dark");
      await window.act("tomas-dark");
      await window.page
        .getByRole("heading", { name: "Sunday Supper: Not enough operators to sign", exact: true })
        .waitFor();
    }));

  test("copies the message for an offline operator from the alert", () =>
    within({ scenario: "dark", at: "/alerts" }, async (window) => {
      const alert = window.page.locator("article", { hasText: "Maya is offline" });
      await alert.getByText("Ask Maya to check their computer.").waitFor();
      await alert.locator("li", { hasText: "Message Maya." }).getByRole("button", { name: "Copy message" }).click();
      expect(await copied(window)).toContain("Maya");
    }));

  test("sees since when the validator is stopped, and writes to all that are missing", () =>
    within({ scenario: "not-signing" }, async (window) => {
      const notice = window.page.locator("section", { hasText: "The validator stopped 26 minutes ago." }).last();
      await notice.getByText("Waiting for Maya and Tomás.").waitFor();
      await notice.getByText("About 0.0001 ETH lost so far.").waitFor();
      await notice.getByRole("button", { name: "Copy message" }).click();
      expect(await copied(window)).toMatch(/Maya and Tomás/);
    }));

  test("sees that the validator runs although their own node has paused", () =>
    within({ scenario: "refusing" }, async ({ page }) => {
      await page.getByText("Your node is paused. The other 3 operators are keeping the validator running.").waitFor();
      await page.getByText("Reason: the signing history is damaged.").waitFor();
      expect(await page.innerText("main")).not.toContain("to spare");
      await page.getByRole("button", { name: "See what to do" }).click();
      await page.waitForSelector("h1:has-text('Alerts')");
      await page
        .getByText(
          "Follow any instructions in this alert, or wait until the time it mentions. Otherwise, check your node's log.",
        )
        .waitFor();
    }));

  test("tests a new backup without typing its path again", () =>
    within({ at: "/keys", scenario: "unsaved" }, async (window) => {
      const { page } = window;
      const passphrases = page.getByLabel("Passphrase", { exact: true });
      await page.getByLabel("Save as", { exact: true }).fill("/media/stick/sam.hearthbackup");
      await chooseOwnPassphrase(page, "amber bridge");
      // Enter sends the form.
      await page.keyboard.press("Enter");
      await page.getByText("Backed up and tested.").waitFor();
      expect(await page.getByText("Enter a passphrase with at least 12 characters.").count()).toBe(0);
      await page.getByRole("button", { name: "Test an existing backup" }).click();
      expect(await passphrases.last().evaluate((field) => field === document.activeElement)).toBe(true);
      await page.keyboard.type("amber bride");
      await page.keyboard.press("Enter");
      await page.locator("[role=alert]", { hasText: "Wrong passphrase." }).waitFor();
      await passphrases.last().fill("amber bridge");
      await page.keyboard.press("Enter");
      await page.getByText("This backup can be restored").waitFor();
    }));

  test("sees the way from the plan to the first duty", () =>
    within({ scenario: "agreeing", at: "/forming" }, async ({ page }) => {
      const current = page.getByRole("list", { name: "Steps to your first duty" }).locator("[aria-current=step]");
      expect(await current.innerText()).toContain("Compare words");
      // The top bar has the stage as well.
      expect(await page.innerText("header .state")).not.toContain("No cluster yet");
      await page.goto(page.url().replace(/\?.*/, "?fake=queued&clock=held#/"));
      await page.waitForSelector("[aria-current=step]:has-text('Back up')");
    }));

  test("learns who has to act after a failed key ceremony", () =>
    within({ scenario: "ceremony-failed", at: "/forming" }, async ({ page }) => {
      const problem = page.getByRole("alert");
      await problem.getByText("Tomás didn't respond in time.").waitFor();
      await problem.getByText("Details").click();
      await problem.getByText("didn't respond for 60 s at step 1").waitFor();
    }));

  test("opens the page that fixes a failed check", () =>
    within({ scenario: "unfit", at: "/setup/checks" }, async ({ page }) => {
      await page.getByRole("button", { name: "Open clock settings" }).click();
      await page.getByRole("button", { name: "Show running programs" }).click();
      await page.getByRole("button", { name: "Open sleep settings" }).click();
      await page.getByRole("button", { name: "Open battery settings" }).click();
      await page.getByRole("button", { name: "Choose Ethereum clients" }).click();
      await page.waitForSelector("h1:has-text('Connect to Ethereum')");
    }));

  test("fixes their computer in the waiting room", () =>
    within({ scenario: "unfit-seat", at: "/forming" }, async ({ page }) => {
      await page.getByText("Maya (you) has a problem: 12 MiB free").waitFor();
      for (const fix of ["Open storage settings", "Open clock settings", "Show folder"])
        await page.getByRole("button", { name: fix }).click();
      await page.getByRole("button", { name: "Use Obol's relays" }).click();
      await page.getByRole("button", { name: "Use Obol's relays" }).waitFor({ state: "detached" });
      await page.getByRole("link", { name: "Update Hearth" }).click();
      await page.waitForSelector("h1:has-text('General')");
    }));

  test("reaches the menu at 200 % zoom from the end of a long page", () =>
    within({ view: { width: SMALLEST.width / 2, height: SMALLEST.height / 2 } }, async ({ page }) => {
      await page.evaluate(() => {
        scrollTo(0, document.body.scrollHeight);
      });
      const menu = page.locator("nav").first();
      expect(await menu.evaluate((nav) => [scrollY > 0, Math.abs(nav.getBoundingClientRect().top) < 1])).toEqual([
        true,
        true,
      ]);
      await menu.getByRole("link", { name: "Settings" }).click();
      await page.waitForSelector("h1:has-text('Node')");
    }));
});
