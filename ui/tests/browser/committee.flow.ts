import type { Page } from "playwright-core";
import { describe, expect, test } from "vitest";

import { COLOR_RULES, findings } from "./axe";
import { typeWordsBack } from "./backup";
import { faultsAt } from "./controls";
import { foldFaults } from "./fold";
import { ADDRESS, BOOT, isAt, PHONE, planUpToMoney, press, ringLevels, skipComputer } from "./setup";
import { DEFAULT, SMALLEST, within, type Window } from "./window";

/** The default window without the height of the practice bar. */
const view = { ...DEFAULT, height: DEFAULT.height - 36 };

async function pass(window: Window, seconds: number): Promise<void> {
  for (let second = 0; second < seconds; second += 1) await window.advance(1_000);
}

/** Presses the only main button of a question with the keyboard. */
async function answer(window: Window, title: string, hasText: string): Promise<void> {
  await isAt(window.page, title);
  const button = window.page.locator("main button.first:not([aria-disabled=true])", { hasText });
  await button.waitFor();
  await window.page.locator("h1").focus();
  expect(await foldFaults(window, undefined), title).toEqual([]);
  await button.press("Enter");
}

/** Checks a question in both themes and in a small window. */
async function inspect(window: Window, title: string): Promise<void> {
  await isAt(window.page, title);
  expect(await findings(window), title).toEqual([]);
  await window.page.emulateMedia({ colorScheme: "dark" });
  expect(await findings(window, COLOR_RULES), title).toEqual([]);
  await window.page.emulateMedia({ colorScheme: "light" });
  expect(await faultsAt(window, SMALLEST), title).toEqual([]);
  await window.page.setViewportSize(view);
}

function give(page: Page, seat: number, name: string): Promise<void> {
  return page
    .getByRole("group", { name: `Seat ${seat}` })
    .getByRole("radio", { name, exact: true })
    .check();
}

async function skipBootAndPhone(page: Page): Promise<void> {
  for (const title of [BOOT, PHONE]) {
    await isAt(page, title);
    await press(page, "Later");
  }
}

async function planTerms(window: Window): Promise<void> {
  await answer(window, "Who will run it?", "Use these seats");
  await window.page.getByLabel("Cluster name").fill("Family");
  await answer(window, "Name your cluster", "Next");
  await window.page.getByLabel("Withdrawal address").fill(ADDRESS);
  await answer(window, "Where should the money go?", "Next");
  await answer(window, "Know the risks", "Save the plan");
  await skipBootAndPhone(window.page);
}

async function makeKey(window: Window): Promise<void> {
  await typeWordsBack(window.page);
  await answer(window, "Create your operator key", "Save and test");
}

async function send(window: Window, title: string, button: string): Promise<void> {
  await answer(window, title, button);
  await press(window.page, "Sign in the browser");
  await window.page.getByText("Continue in your browser").waitFor();
  await pass(window, 6);
}

async function registerSeat(window: Window): Promise<void> {
  const { page } = window;
  // This one never reaches the chain.
  await answer(window, "Register your operator", "Register the operator");
  await press(page, "Other options", "Save a file for a Safe", "I've sent it");
  await isAt(page, "Waiting for the chain");
  expect(await page.locator("main button.first").count(), "nothing invites a second one").toBe(0);
  expect(await page.innerText("main")).not.toMatch(/error|failed/);
  for (let beat = 0; beat < 13; beat += 1) await window.advance(5_000);
  await press(page, "My wallet shows an error");

  await send(window, "Register your operator", "Register the operator");
  // A transaction that is no longer due does not reach the wallet.
  await page.getByRole("link", { name: "Finish later" }).click();
  await press(page, "Continue", "Register the operator", "Other options");
  await pass(window, 4);
  await page.getByRole("dialog").waitFor({ state: "detached" });
  await send(window, "Let the owner's wallet use your operator", "Allow the wallet");
  await pass(window, 4);
}

describe("a plan by seats", () => {
  test("leads the owner with a friend and two professionals to the first duty", () =>
    within({ scenario: "ssv", view }, async (window) => {
      const { page } = window;
      await press(page, "Start", /^A new validator/, "Next");
      for (const seat of [3, 4]) await give(page, seat, "Professional");
      await planTerms(window);
      await inspect(window, "Create your operator key");
      await makeKey(window);

      await answer(window, "Invite your friends", "Invite");
      await press(page, "Copy message");
      expect(await page.evaluate(() => navigator.clipboard.readText())).toContain("hearth://join/4/seat2");
      await pass(window, 31);
      await inspect(window, "Call your friend");
      await answer(window, "Call your friend", "They match");
      await isAt(page, "Register your operator");
      expect(await window.focused()).toBe("Register your operator");
      await registerSeat(window);

      await page.getByRole("link", { name: "Finish later" }).click();
      await press(page, "Continue");
      expect(await window.asked("ssv_start"), "the directory needs consent").toBe(0);
      for (const button of ["Load operator names", "Suggest operators"]) {
        await answer(window, "Choose the professionals", button);
        await pass(window, 5);
      }
      const chosen = page.getByRole("list", { name: "Selected professionals" }).locator("strong");
      expect(await chosen.allInnerTexts()).toEqual(["220 “Birch Nodes”", "221 “Cedar”"]);
      await page.getByText("0.89 ETH", { exact: true }).waitFor();
      await window.unfold("Choose from the list");
      await inspect(window, "Choose the professionals");
      await answer(window, "Choose the professionals", "Use these professionals");
      await inspect(window, "Are these your operators?");
      await answer(window, "Are these your operators?", "Confirm and create the key");
      await pass(window, 4);

      await answer(window, "The keys are ready", "Save and test");
      await inspect(window, "Register the validator");
      await page.getByRole("radio", { name: "365 days" }).check();
      await page.getByText("0.15635 ETH").waitFor();
      await press(page, "Register with your wallet", "Back");
      const change = page.getByRole("button", { name: "Change the professionals" });
      expect(await change.count(), "the price ends no choice").toBe(1);
      await send(window, "Register the validator", "Register with your wallet");
      expect(await change.count()).toBe(0);
      await pass(window, 4);
      await isAt(page, "Make the deposit");
      expect(await page.getByText(ADDRESS).count(), "the payer takes it from a wallet").toBe(0);
      await send(window, "Make the deposit", "Deposit with your wallet");
      await page.getByText("The transaction has been sent").first().waitFor();
      await pass(window, 3);
      await inspect(window, "The stake has been deposited");
      await page.getByText("32 ETH", { exact: true }).waitFor();
      await pass(window, 4);
      await answer(window, "First duty completed", "Open the cluster");
      await page.getByRole("link", { name: "Your validators on SSV" }).waitFor();
    }));

  test("shows a friend the terms and the cost, and then only the friend's steps", () =>
    within({ scenario: "ssv", at: "/join/4/seat2", view }, async (window) => {
      const { page } = window;
      await window.unfold("Full plan");
      await page.getByText("2 of the 4 seats are for professional SSV operators").waitFor();
      await page.getByText("a little ETH for two transactions").waitFor();
      await page.getByRole("checkbox").check();
      await answer(window, "Sam has invited you to run a validator", "Take this seat");
      await skipBootAndPhone(page);
      await makeKey(window);
      await page.getByRole("heading", { name: "Compare words with Sam" }).waitFor();
      await window.unfold("Risks");
      await page.getByText("2 professional operators who collude can get the validator slashed").waitFor();
      expect(await ringLevels(page), "no answer is shown before the own one").not.toContain("agreed");
      await answer(window, "Call your friend", "They match");
      await page.getByLabel("Owner account").fill(ADDRESS);
      await answer(window, "Which account is yours?", "Next");
      await registerSeat(window);

      await page.getByRole("navigation").getByText("Waiting for Sam").waitFor();
      expect(await page.getByRole("main").getByRole("button").allInnerTexts()).toEqual(["Give up the seat"]);
    }));

  test("takes professionals by number without the directory, and lets the owner replace one", () =>
    within({ scenario: "ssv", at: "/start/you", view }, async (window) => {
      const { page } = window;
      await answer(window, "What name should the others see?", "Next");
      for (const seat of [1, 2, 3, 4]) await give(page, seat, "Professional");
      await planTerms(window);
      for (const numbers of [
        [12, 13, 220, 221],
        [12, 220, 221, 223],
      ]) {
        if (numbers.includes(13)) await window.unfold("Enter operator IDs and addresses");
        else await press(page, "Change the professionals");
        await page.getByLabel("Operator IDs", { exact: true }).fill(numbers.join());
        for (const number of numbers) await page.getByLabel(`Address for operator ${number}`).fill("dkg.example.org");
        await press(page, "Use these professionals");
        await isAt(page, "Are these your operators?");
        expect(await page.getByText("belong to the same account").count()).toBe(numbers.includes(13) ? 1 : 0);
      }
      expect(await window.asked("ssv_start")).toBe(0);
    }));

  test("offers to join and to start with an operator key that is not registered", () =>
    within({ scenario: "ssv-unregistered", at: "/" }, async ({ page }) => {
      expect(await page.getByRole("link", { name: "Join a cluster" }).getAttribute("href")).toContain("/join");
      expect(await page.getByRole("link", { name: "Start a cluster" }).getAttribute("href")).toContain("/start");
    }));

  test("offers Charon no seat where Gloas is scheduled", () =>
    within({ scenario: "empty", at: "/start/who" }, async ({ page }) => {
      await page.getByText("Charon can't take a seat on hoodi").waitFor();
      expect(await page.getByText("Professional with Charon").count()).toBe(0);
    }));

  test("refuses seats that no protocol has, and invites a professional who runs Charon with commands", () =>
    within({ scenario: "empty-before-gloas", at: "/start/who" }, async ({ page }) => {
      await page.getByRole("radio", { name: "5", exact: true }).check();
      await give(page, 5, "Professional");
      await page.getByText("4, 7, 10 or 13").waitFor();
      expect(await page.locator("main button.first").getAttribute("aria-disabled")).toBe("true");

      await give(page, 5, "Professional with Charon");
      await page.reload();
      await press(page, "Use these seats");
      await planUpToMoney(page, "Family");
      await page.getByLabel("Withdrawal address").fill(ADDRESS);
      await press(page, "Next", "Save the plan");
      await skipComputer(page);
      await press(page, "Invite a professional", "Copy message with commands");
      await page.getByRole("dialog", { name: "Seat 5" }).waitFor();
      expect(await page.evaluate(() => navigator.clipboard.readText())).toContain("charon create enr");
    }));
});
