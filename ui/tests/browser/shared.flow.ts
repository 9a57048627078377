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
async function sends(window: Window, button: string, confirm = SIGN): Promise<void> {
  const { page } = window;
  await press(page, button, confirm);
  await page.getByText("Continue in your browser").waitFor();
  await window.advance(5_000);
  await closes(window);
  await page.getByText("Don't send it again.").waitFor();
  expect(await page.getByRole("button", { name: button }).count()).toBe(0);
  expect(await page.innerText("main")).not.toContain("Any member can send it");
  await window.act("shared-step");
}

describe("a member of a shared stake", () => {
  test("plans it with the practice wallets, and reads why Mainnet has none", () =>
    within({ scenario: "rehearsal:empty", at: "/plan" }, async (window) => {
      const { page } = window;
      await planUpToMoney(page, "Eight each");
      await page.click("input[value=shared]");
      await press(page, "Use the practice wallets");
      await page.getByLabel("Your contribution").fill("10");
      await page.getByLabel("Friend 2's contribution").fill("6");
      expect(await foldFaults(window, "text=Total: 32 ETH")).toEqual([]);
      await page.keyboard.press("Enter");
      await page.getByText("Any 3 of these 4 wallets can take all the money").waitFor();
      expect(await foldFaults(window, undefined)).toEqual([]);
      await press(page, "Save the plan");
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
      await signs(window, "Verify my wallet");
      await sends(window, "Create the Safe");
      await press(page, "Pay my contribution", SIGN, "Stop waiting");
      await page.getByRole("dialog").getByText("Any 3 of these 4 wallets").waitFor();
      await press(page, "Back");
      await closes(window);
      await sends(window, "Pay my contribution");

      await press(page, "Propose the deposit");
      await page.getByRole("dialog", { name: "Approve a deposit of 1 ETH" }).getByText("anyone can send").waitFor();
      await press(page, SIGN);
      await closes(window);
      await press(page, "Review and send");
      await page.getByRole("dialog", { name: "Send the approved deposit" }).getByText("About 0.00013 ETH").waitFor();
      await press(page, "Back");
      await closes(window);

      await sends(window, "Review and send", "Send in the browser");
      await page.getByText("Not finalized yet").waitFor();
      await page.getByText(/About \d+ minutes left/).waitFor();
      expect(await page.locator("main progress").count()).toBe(1);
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
      await page.getByLabel("I've checked").check();
      await press(page, SIGN);
      await closes(window);
    }));

  test("says how much they sent before paying, and corrects the answer", () =>
    within({ scenario: "shared-claim", at: "/deposit" }, async (window) => {
      const { page } = window;
      const pay = page.getByRole("button", { name: /^Pay (my contribution|the rest)$/ });
      await window.act("shared-step");
      expect(await foldFaults(window, "text=Review and approve")).toEqual([]);
      await press(page, "Another amount…");
      expect(await pay.count()).toBe(0);
      await page.getByLabel("ETH received from you").fill("8");
      await page.getByText("Only 7.998 ETH came from an unknown sender.").waitFor();
      await page.getByLabel("ETH received from you").fill("4");

      for (const [answer, shown] of [
        ["Save my answer", "sent 4 ETH"],
        ["None of it", "didn't send any"],
        ["All of it", "sent 7.998 ETH"],
      ] as const) {
        await press(page, answer);
        await window.advance(1_000);
        await page.getByText(`You said you ${shown}`).waitFor();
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
      await page.getByLabel("I've checked").check();
      await press(page, SIGN);
      await closes(window);

      await window.open({ scenario: "shared-refunded", at: "/deposit" });
      expect(await page.getByRole("button", { name: "Pay my contribution" }).getAttribute("class")).not.toContain(
        "first",
      );
    }));

  test("enters and confirms each member's amount when the node can't explain the history", () =>
    within({ scenario: "shared-unexplained", at: "/deposit" }, async (window) => {
      const { page } = window;
      await press(page, "Enter the amounts");
      await page.getByLabel("ETH for Tomás").fill("1.5");
      await page.getByText("The Safe only holds 1 ETH.").waitFor();

      await page.getByLabel("ETH for Tomás").fill("0.75");
      await press(page, "Next");
      await page.getByLabel(/Maya \(0x\w+\) gets 0 ETH.*Tomás \(0x\w+\) gets 0\.75 ETH/).check();
      await press(page, SIGN);
      await closes(window);
      await page.getByRole("button", { name: "Propose a payout" }).waitFor();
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

  test("is warned about a changed Safe before signing an exit", () =>
    within({ scenario: "shared-shortfall", at: "/exit" }, async ({ page }) => {
      await page.getByLabel("Validator 1284310", { exact: true }).check();
      await page.getByRole("button", { name: "Exit…" }).click();
      await page
        .getByRole("dialog")
        .getByText("Its owners have changed. Its approval threshold has changed.")
        .waitFor();
    }));

  test("isn't urged to pay out dust, but still can", () =>
    within({ scenario: "shared-dust", at: "/deposit" }, async (window) => {
      const payout = window.page.getByRole("button", { name: "Propose a payout" });
      expect(await payout.getAttribute("class")).not.toContain("first");
      await signs(window, "Propose a payout");
    }));

  test("confirms the plan and a new wallet on a laptop, and signs a pasted proposal", () =>
    within({ scenario: "server:shared-replaced", at: "/stake/1284310" }, async (window) => {
      const { page } = window;
      await page.getByLabel("Your wallet").fill(OWN);
      const safe = page.getByRole("textbox", { name: "Safe address" });
      await safe.fill(ADDRESS);
      expect(await page.getByRole("button", { name: "Confirm the plan" }).isDisabled()).toBe(true);
      await page.getByRole("textbox", { name: "Validator key" }).fill(`0x${"ab".repeat(48)}`);
      expect(await page.getByRole("button", { name: "Confirm the plan" }).isDisabled()).toBe(true);
      await page.getByLabel("Every member sees this address").check();
      await press(page, "Confirm the plan");
      await page.getByText("Your friend has another Safe.").waitFor();
      await safe.fill(SAFE);
      await press(page, "Confirm the plan");
      await page.getByLabel("The member's new wallet").fill(ADDRESS);
      expect(await page.getByRole("button", { name: "Confirm the wallet" }).isDisabled()).toBe(true);
      await page.getByLabel("Member who gave you this address").selectOption({ index: 4 });
      await press(page, "Confirm the wallet");
      await window.unfold("Paste a proposal");
      await page.getByLabel("Proposal text").fill("hearth-proposal:1:AAEC");
      await press(page, "Add the proposal");
      await window.advance(1_000);
      await signs(window, "Review and approve");
      await page.getByText("It needs one more approval.").waitFor();
    }));

  test("sees only their own money after the exit, and reaches the last payout", () =>
    within({ scenario: "shared-exited" }, async (window) => {
      const { page } = window;
      expect(await foldFaults(window, "text=8.25 ETH")).toEqual([]);
      await page.getByRole("link", { name: "Your balance in the Safe 8.25 ETH" }).click();
      await page.getByRole("link", { name: "Exit", exact: true }).click();
      expect(await page.getByRole("link", { name: "Fee recipient" }).count()).toBe(0);
      await press(page, "Open the Stake page", "Propose a payout", SIGN);
      await closes(window);

      await page.getByRole("heading", { name: "The stake is back" }).waitFor();
      expect(await page.innerText("details[open] details[open]")).toMatch(/Payout\s33 ETH.*Sam \(you\)\s8.25 ETH/s);
    }));
});
