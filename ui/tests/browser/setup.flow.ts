import type { Locator, Page } from "playwright-core";
import { describe, expect, test } from "vitest";

import { COLOR_RULES, findings } from "./axe";
import { typeWordsBack } from "./backup";
import { foldFaults } from "./fold";
import { ADDRESS, BOOT, CLIENTS, isAt, PHONE, planUpToMoney, press, runHere, skipComputer } from "./setup";
import { DEFAULT, within, type Window } from "./window";

/** The default window without the height of the practice bar. */
const view = { ...DEFAULT, height: DEFAULT.height - 64 };

const go = (page: Page, at: string): Promise<unknown> => page.goto(page.url().replace(/#.*/, `#${at}`));
const step = (page: Page, hasText: string): Locator =>
  page.getByRole("list", { name: "Steps to your first duty" }).getByRole("listitem").filter({ hasText });

async function pass(window: Window, seconds: number): Promise<void> {
  for (let second = 0; second < seconds; second += 1) await window.advance(1_000);
}

/** Presses main buttons in turn with the keyboard. Each is the only one, and needs no scrolling. */
async function accept(window: Window, ...names: string[]): Promise<void> {
  for (const hasText of names) {
    const button = window.page.locator("main button.first:not([aria-disabled=true])", { hasText });
    await button.waitFor();
    expect(await foldFaults(window, undefined), hasText).toEqual([]);
    await button.press("Enter");
    await pass(window, 1);
  }
}

async function organize(window: Window): Promise<void> {
  const { page } = window;
  await press(page, "Start");
  await runHere(page);
  await accept(window, "A new validator");
  const currentStep = page.locator("nav [aria-current=step]");
  await currentStep.getByText("Your name").waitFor();
  await page.getByLabel("Your name").fill("Sam");
  await accept(window, "Next");
  await currentStep.getByText("Plan").waitFor();
  await accept(window, "Use these seats");
  // Each question has the focus in its field.
  await page.getByLabel("Cluster name").and(page.locator(":focus")).fill("Family");
  await accept(window, "Next");
  const next = page.getByRole("button", { name: "Next" });
  const placeBefore = await next.boundingBox();
  await page.getByLabel("Withdrawal address").fill(ADDRESS);
  await page.getByText("This is a regular account").waitFor();
  expect(await next.boundingBox(), "the button stays in place").toEqual(placeBefore);
  await accept(window, "Next");
  await accept(window, "Save the plan");
}

async function followLink(window: Window): Promise<void> {
  await go(window.page, "/join/1/friends");
  await runHere(window.page);
  await window.page.getByLabel("Your name").fill("Maya");
  await window.page.getByRole("checkbox").check();
  await accept(window, "Take this seat");
}

describe("a person who accepts each default", () => {
  test.each([
    ["the organizer", organize],
    ["an invited friend", followLink],
  ])("ends with clients, a tested backup and a node that returns after a reboot, as %s", (_, begin) =>
    within({ scenario: "first-start", view }, async (window) => {
      const { page } = window;
      await begin(window);
      await accept(window, "Set them up for me", "Install", "Start with the computer");
      await step(page, "clients").getByRole("progressbar").waitFor();
      await page.getByRole("img", { name: "QR code for the topic" }).waitFor();
      await accept(window, "Send a test alert", "It arrived");
      await pass(window, 8);
      await accept(window, "They match");
      await pass(window, 14);
      await accept(window, begin === organize ? "Start the key ceremony" : "I'm ready");
      await pass(window, 18);
      await accept(window, "Continue");
      await typeWordsBack(page);
      await accept(window, "Save and test", "Continue");
      await isAt(page, "Deposit");

      await go(page, "/settings/clients");
      await page.getByRole("main").getByText("Downloading Geth and Prysm.").waitFor();
      await go(page, "/keys");
      await page.getByText("Backed up and tested.").waitFor();
      await go(page, "/settings/node/running");
      await page.getByRole("switch", { name: "Always on", checked: true }).waitFor();
    }),
  );
});

describe("a person in the guided setup", () => {
  test.each([
    ["/join", ["Join"]],
    ["/plan", ["Start", /^A new validator/, "Next", "Use these seats"]],
    ["/hire/split/operators", ["Start", /^An existing validator/, /^Hand it to professionals/]],
    ["/existing", ["Start", /^An existing validator/, /^Run it in a cluster/]],
    ["/move-in", ["Start", /^An existing validator/, /^Move from Charon/]],
    ["/compared", ["Start", /^An existing validator/, /^Just watch it/]],
    ["/ssv-operator", ["Start", /^Other people's validators/]],
  ])("gets from the first page to %s", (at, answers) =>
    within({ scenario: "empty" }, async ({ page }) => {
      await press(page, ...answers);
      expect(await page.evaluate(() => location.hash)).toBe(`#${at}`);
    }),
  );

  test("has three ways on the first page, and is one click from a restore or a move", () =>
    within({ scenario: "new" }, async ({ page }) => {
      await isAt(page, "Welcome to Hearth");
      expect(await page.locator("main button:not(.quiet)").allInnerTexts()).toEqual(["Join", "Start", "Try it"]);
      expect(await page.locator("main a").allInnerTexts()).toEqual([
        "Connect to my server",
        "Restore a backup",
        "Move from Charon",
      ]);
      expect(await page.getByRole("navigation").count(), "there is no menu without a cluster").toBe(0);
    }));

  test("skips no question with a double click", () =>
    within({ scenario: "empty", at: "/start" }, async (window) => {
      await press(window.page, /^A new validator/, "Next");
      await isAt(window.page, "Who will run it?");
      expect(await window.focused()).toBe("Who will run it?");
      await window.clickAgain();
      expect(await window.page.evaluate(() => location.hash)).toBe("#/start/who");
    }));

  test("skips no question with a held Enter key", () =>
    within({ scenario: "empty", at: "/plan" }, async ({ page }) => {
      await planUpToMoney(page, "Family");
      await press(page, "Back", "Back");
      await page.getByLabel("Your name", { exact: true }).focus();
      await page.keyboard.down("Enter");
      await page.getByLabel("Cluster name").and(page.locator(":focus")).waitFor();
      await page.keyboard.down("Enter");
      await page.keyboard.up("Enter");
      expect(await page.innerText("h1")).toBe("Name your cluster");
    }));

  test("gets clients for the network of the plan, and no beacon node of another", () =>
    within({ scenario: "new", at: "/plan" }, async ({ page }) => {
      await runHere(page);
      await planUpToMoney(page, "Family");
      await press(page, "Back");
      await page.getByRole("radio", { name: "mainnet" }).check();
      await press(page, "Next");
      await page.getByLabel("Withdrawal address").fill(ADDRESS);
      await press(page, "Next", "Save the plan", "Set them up for me");
      await page.getByText("Geth and Prysm for mainnet").waitFor();
    }));

  test("finds skipped steps on Home, and has contacted no service for them", () =>
    within({ scenario: "first-start" }, async (window) => {
      const { page } = window;
      await followLink(window);
      await skipComputer(page);
      await pass(window, 1);
      await page.getByRole("link", { name: "Finish later" }).click();
      await page.getByRole("navigation").waitFor({ state: "detached" });
      expect(await step(page, "skipped").count()).toBe(3);
      expect([await window.asked("suggest_clients"), await window.asked("set_channel")]).toEqual([0, 0]);
      await step(page, "skipped").last().getByRole("link").click();
      await isAt(page, PHONE);
    }));

  test("has not completed the step for the phone if no alert arrives", () =>
    within({ scenario: "first-start", at: "/setup/phone" }, async (window) => {
      await press(window.page, "Send a test alert", "Nothing arrived");
      await window.page.getByRole("button", { name: "Send a test alert" }).waitFor();
      await pass(window, 6);
      expect(await step(window.page, "phone").innerText()).not.toContain("✓");
    }));

  test("is warned of sleep before a seat, if the step with that warning does not follow", () =>
    within({ scenario: "unfit", at: "/setup/boot" }, async (window) => {
      await accept(window, "Start with the computer");
      await go(window.page, "/join/1/friends");
      await isAt(window.page, "Sam has invited you to “Sunday hearth”");
      await window.page.getByText("The computer goes to sleep").waitFor();
    }));

  test("can get clients in place of a beacon node of another network", () =>
    within({ scenario: "on-mainnet", at: "/join/1/friends" }, async ({ page }) => {
      await page.getByRole("link", { name: "Find or set up a beacon node" }).click();
      await press(page, "Set them up for me");
      await page.getByText("Geth and Prysm for hoodi").waitFor();
    }));

  test("sees which friends the cluster waits for", () =>
    within({ scenario: "agreeing", at: "/forming" }, async (window) => {
      await accept(window, "They match");
      await step(window.page, "Compare words").getByText("Waiting for Sam").waitFor();
    }));

  test.each([
    ["/setup/beacon", "new", CLIENTS],
    ["/setup/running", "new", BOOT],
    ["/setup/how", "new", "Welcome to Hearth"],
    ["/setup/done", "calm", "Sunday Supper"],
    ["/setup/welcome", "ceremony", "Creating the keys"],
  ])("opens the old link %s", (at, scenario, title) => within({ scenario, at }, ({ page }) => isAt(page, title)));

  test("opens a draft of an earlier version, and resumes at the same question after a restart", () =>
    within({ scenario: "empty", at: "/plan" }, async ({ page }) => {
      await page.evaluate(() => {
        localStorage.setItem("hearth.draft.plan", JSON.stringify({ name: "Family", size: "7", validators: "2" }));
        localStorage.setItem("hearth.preferences", JSON.stringify({ setup: "checks" }));
      });
      await page.reload();
      await page.getByText("How the others reach this computer").click();
      await page.getByLabel("Relay", { exact: true }).fill("https://relay.example");
      await press(page, "Next");
      await isAt(page, "Name your cluster");
      await page.reload();
      expect(await page.getByLabel("Cluster name").inputValue()).toBe("Family");
      await page.getByText("5 of 7 operators must be online").waitFor();
      expect(await page.getByRole("textbox", { name: "Validators" }).inputValue()).toBe("2");
      await press(page, "Back");
      expect(await page.getByLabel("Relay", { exact: true }).inputValue()).toBe("https://relay.example");
    }));

  test("opens the draft that an earlier version kept for a plan with professionals", () =>
    within({ scenario: "ssv" }, async ({ page }) => {
      await page.evaluate((withdrawal) => {
        localStorage.setItem("hearth.draft.seats", JSON.stringify({ kinds: "me,friend,professional,professional" }));
        localStorage.setItem("hearth.draft.committee", JSON.stringify({ page: "money", validators: "2", withdrawal }));
      }, ADDRESS);
      await press(page, "Start", /^A new validator/, "Next", "Use these seats");
      expect(await page.getByRole("textbox", { name: "Validators" }).inputValue()).toBe("2");
      await page.getByLabel("Cluster name").fill("Family");
      await press(page, "Next");
      expect(await page.getByLabel("Withdrawal address").inputValue()).toBe(ADDRESS);
    }));

  test("sees a refusal of the plan at its field", () =>
    within({ scenario: "empty", at: "/plan" }, async ({ page }) => {
      await planUpToMoney(page, "Family");
      await page.getByLabel("Withdrawal address").fill(ADDRESS);
      await page.getByText("Send transaction fees").click();
      await page.getByLabel("Fee recipient").fill("Maya");
      await page.getByText("Send transaction fees").click();
      await press(page, "Next", "Save the plan");
      await page.getByText("Invalid fee recipient").waitFor();
      await page.getByLabel("Fee recipient").waitFor();
    }));

  test.each(["One of us", "Lido"])("can read the question about money in both themes, for %s", (hasText) =>
    within({ scenario: "empty", at: "/plan" }, async (window) => {
      await planUpToMoney(window.page, "Family");
      await window.page.locator("label", { hasText }).click();
      expect(await findings(window)).toEqual([]);
      await window.page.emulateMedia({ colorScheme: "dark" });
      expect(await findings(window, COLOR_RULES)).toEqual([]);
    }),
  );

  test("sees the link and the buttons of an invitation without scrolling", () =>
    within({ scenario: "inviting", at: "/forming", view }, async ({ page }) => {
      await press(page, "Invite an operator to seat 3");
      await page.getByText(/^hearth:\/\/join\/1\/seat3/).waitFor();
      expect(await page.getByRole("dialog").evaluate((dialog) => dialog.scrollHeight - dialog.clientHeight)).toBe(0);
    }));
});
