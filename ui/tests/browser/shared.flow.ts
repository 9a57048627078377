import { describe, expect, test } from "vitest";

import { foldFaults } from "./fold";
import { ADDRESS, planUpToMoney, press, skipComputer } from "./setup";
import { within, type Window } from "./window";

const SAFE = "0x43d7Bf282F449aAf1fA25dcBc54453BeAf8d2d49";
const OWN = "0x2B5AD5c4795c026514f8317c7a215E218DcCD6cF";
const SIGN = "Sign in the browser";

/** Waits for the end of a dialog, and for the next drawing. */
async function closes(window: Window): Promise<void> {
  await window.page.getByRole("dialog").waitFor({ state: "detached" });
  await window.advance(1_000);
}

async function signs(window: Window, button: string): Promise<void> {
  await press(window.page, button, SIGN);
  await closes(window);
}

/** The button is gone until the block has the transaction. */
async function sends(window: Window, button: string): Promise<void> {
  const { page } = window;
  await press(page, button, SIGN);
  await page.getByText("Continue in your browser").waitFor();
  await window.advance(5_000);
  await closes(window);
  await page.getByText("Do not send it again.").waitFor();
  expect(await page.getByRole("button", { name: button }).count()).toBe(0);
  await window.act("shared-step");
}

describe("a member of a shared stake", () => {
  test("plans it with the practice wallets, and reads why Mainnet has none", () =>
    within({ scenario: "rehearsal:empty", at: "/plan" }, async (window) => {
      const { page } = window;
      await planUpToMoney(page, "Eight each");
      await page.click("input[value=shared]");
      await press(page, "Use the practice wallets");
      await page.getByLabel("Your part").fill("10");
      await page.getByLabel("Part of friend 1").fill("6");
      expect(await foldFaults(window, "text=Together 32 ETH")).toEqual([]);
      await page.keyboard.press("Enter");
      await window.unfold("The plan");
      expect(await page.locator("[aria-label=Members] strong").allInnerTexts()).toEqual([
        "10 ETH (you)",
        "6 ETH",
        "8 ETH",
        "8 ETH",
      ]);

      await window.open({ scenario: "on-mainnet", at: "/plan" });
      await planUpToMoney(page, "Eight each");
      await page.click("input[value=shared]");
      await page.getByText("outside review").waitFor();
    }));

  test("joins with a wallet that the invitation does not spell out", () =>
    within({ scenario: "empty", at: "/join/5/seat2" }, async (window) => {
      const { page } = window;
      await page.getByLabel("Your wallet").fill(OWN);
      expect(await page.textContent("main")).not.toContain(OWN);
      await page.getByRole("checkbox").check();
      await press(page, "Take this seat");
      await skipComputer(page);
      expect(await page.textContent("[aria-label=Members] .own")).toContain(OWN);
    }));

  test("gets from the trial to the deposit, also past a payment that the wallet declines", () =>
    within({ scenario: "shared-trial", at: "/setup/deposit" }, async (window) => {
      const { page } = window;
      await signs(window, "Prove my wallet");
      await sends(window, "Create the Safe");
      await press(page, "Pay my part", SIGN, "Stop waiting");
      await page.getByRole("dialog").getByText("Any 3 of these 4 wallets").waitFor();
      await press(page, "Back");
      await closes(window);
      await sends(window, "Pay my part");
      await signs(window, "Propose the deposit");
      await sends(window, "Execute");
      await page.getByText("The last transaction is not final.").waitFor();
    }));

  test("confirms money of unknown origin separately", () =>
    within({ scenario: "shared-unknown", at: "/deposit" }, async (window) => {
      const { page } = window;
      expect(await page.getByRole("row", { name: "Tomás" }).innerText()).toMatch(/known$/);
      await window.unfold("Other actions");
      await press(page, "Refund everyone…");
      await page.getByLabel("ETH from Tomás").fill("8");
      await press(page, "Next");
      expect(await page.getByRole("button", { name: SIGN }).isDisabled()).toBe(true);
      await page.getByLabel("I have checked").check();
      await press(page, SIGN);
      await closes(window);
    }));

  test("says how much they sent before paying, and corrects the answer", () =>
    within({ scenario: "shared-claim", at: "/deposit" }, async (window) => {
      const { page } = window;
      const pay = page.getByRole("button", { name: /^Pay (my part|the rest)$/ });
      await window.act("shared-step");
      expect(await foldFaults(window, "text=Review and sign")).toEqual([]);
      await press(page, "Another amount…");
      expect(await pay.count()).toBe(0);
      await page.getByLabel("ETH that arrived").fill("8");
      await page.getByText("Only 7.998 ETH is of unknown origin.").waitFor();
      await page.getByLabel("ETH that arrived").fill("4");

      for (const [answer, shown] of [
        ["Save my answer", "4 ETH"],
        ["None of it", "none"],
        ["All of it", "7.998 ETH"],
      ] as const) {
        await press(page, answer);
        await window.advance(1_000);
        await page.getByText(`You said that you sent ${shown}`).waitFor();
        await pay.waitFor();
        await press(page, "Change my answer");
      }
    }));

  test("refunds an overpayment after the deposit, and isn't urged to pay after a full refund", () =>
    within({ scenario: "shared-overpaid", at: "/deposit" }, async (window) => {
      const { page } = window;
      expect(await page.getByRole("row", { name: "Maya" }).innerText()).toContain("8 ETH overpaid");
      await press(page, "Refund the overpayment");
      await page.getByLabel("ETH from Tomás").fill("0.4");
      await press(page, "Next");
      await page.getByLabel("I have checked").check();
      await press(page, SIGN);
      await closes(window);

      await window.open({ scenario: "shared-refunded", at: "/deposit" });
      expect(await page.getByRole("button", { name: "Pay my part" }).getAttribute("class")).not.toContain("first");
    }));

  test("acknowledges missing money, still sees it, and pays out of a changed Safe", () =>
    within({ scenario: "shared-shortfall", at: "/deposit" }, async (window) => {
      const { page } = window;
      await press(page, "Acknowledge");
      await window.advance(1_000);
      await page.getByRole("button", { name: "Acknowledge" }).waitFor({ state: "detached" });
      await page.getByText("0.5 ETH of your money").waitFor();
      await signs(window, "Propose a payout");
    }));

  test("confirms the plan and a new wallet on a laptop, and signs a pasted proposal", () =>
    within({ scenario: "server:shared-replaced", at: "/stake/1284310" }, async (window) => {
      const { page } = window;
      await page.getByLabel("Your wallet").fill(OWN);
      const safe = page.getByRole("textbox", { name: "Address of the Safe" });
      await safe.fill(ADDRESS);
      expect(await page.getByRole("button", { name: "Confirm the plan" }).isDisabled()).toBe(true);
      await page.getByRole("textbox", { name: "Key of the validator" }).fill(`0x${"ab".repeat(48)}`);
      expect(await page.getByRole("button", { name: "Confirm the plan" }).isDisabled()).toBe(true);
      await page.getByLabel("Every member has this address").check();
      await press(page, "Confirm the plan");
      await page.getByText("Your friend has another Safe.").waitFor();
      await safe.fill(SAFE);
      await press(page, "Confirm the plan");
      await page.getByLabel("The member's new wallet").fill(ADDRESS);
      expect(await page.getByRole("button", { name: "Confirm the wallet" }).isDisabled()).toBe(true);
      await page.getByLabel("Member who gave you this address").selectOption({ index: 4 });
      await press(page, "Confirm the wallet");
      await window.unfold("Paste a proposal");
      await page.getByLabel("Proposal as text").fill("hearth-proposal:1:AAEC");
      await press(page, "Add the proposal");
      await window.advance(1_000);
      await signs(window, "Review and sign");
      await page.getByText("It needs one more signature.").waitFor();
    }));

  test("sees only their own money after the exit, and reaches the last payout", () =>
    within({ scenario: "shared-exited" }, async (window) => {
      const { page } = window;
      expect(await foldFaults(window, "text=8.25 ETH")).toEqual([]);
      await page.getByRole("link", { name: "Yours in the Safe 8.25 ETH" }).click();
      await page.getByRole("link", { name: "Exit", exact: true }).click();
      expect(await page.getByRole("link", { name: "Fee recipient" }).count()).toBe(0);
      await press(page, "Open Stake", "Propose a payout", SIGN);
    }));
});
