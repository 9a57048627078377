import { describe, expect, test } from "vitest";

import { faultsAt } from "./controls";
import { KEYS } from "./setup";
import { eventually, SMALLEST, within, type Window } from "./window";

/** Opens the ways to the wallet for a withdrawal of 1.5 ETH. */
async function prepareWithdrawal({ page }: Window): Promise<void> {
  await page.getByRole("button", { name: "Withdraw…" }).click();
  await page.getByLabel("Amount in ETH").waitFor();
  await page.keyboard.type("1,5");
  await page.keyboard.press("Enter");
  await page.getByRole("dialog").getByText("1.5 ETH", { exact: true }).waitFor();
  expect(await page.innerText("dialog dl")).toMatch(
    /From\sValidator 1284310\sTo\sWithdrawal address\s0x5aAeb6\w{34}\sNetwork\s.*hoodi.*\sTime\sAbout 3 days\sPermanent\sYes/,
  );
  await page.getByRole("button", { name: "Other options" }).click();
  await page.getByText("Choose how to open it").waitFor();
}

async function closeDialog(window: Window): Promise<void> {
  await window.page.keyboard.press("Escape");
  await window.page.getByRole("dialog").waitFor({ state: "detached" });
  await window.advance(1_000);
}

/** The dialog of a sent transaction closes by itself. */
async function reachWait(window: Window): Promise<void> {
  await window.advance(1_000);
  await window.page.getByRole("dialog").waitFor({ state: "detached" });
  await window.page.getByText("Don't send it again.").first().waitFor();
}

describe("the owner of the stake", () => {
  test("enters a missing index after Izar, saves the new sheet, and can't sign an exit", () =>
    within({ at: "/stake/1284311", scenario: "izar-missing" }, async (window) => {
      const { page } = window;
      await page.getByLabel("Validator index").fill("7");
      await page.keyboard.press("Enter");
      await page.getByText("That isn't this validator's index.").waitFor();
      await page.getByLabel("Validator index").fill("#1,284,311");
      await page.keyboard.press("Enter");
      await page.getByText("your old sheet doesn't work").waitFor();
      await page.getByRole("button", { name: "Save an emergency sheet" }).click();
      await eventually(async () => {
        expect(await window.asked("record_validator")).toBe(3);
      });

      await page.evaluate(() => (location.hash = "#/exit"));
      await page.getByText("operators can no longer sign an exit").waitFor();
      expect(await page.getByRole("checkbox").count()).toBe(0);
    }));

  test("withdraws 1.5 ETH with the wallet, and sees each stage", () =>
    within({ at: "/validators" }, async (window) => {
      const { page } = window;
      await page.getByRole("link", { name: "Stake for validator 1284310" }).click();
      await page.getByText("34.25 ETH").waitFor();
      for (let beat = 0; beat < 14; beat += 1) await window.advance(5_000);
      expect(await window.asked("stake"), "the chain is read once").toBe(1);
      await prepareWithdrawal(window);
      await page.getByRole("button", { name: "Sign in the browser" }).click();
      await page.getByText("0000000059682f00").waitFor();
      await window.advance(5_000);
      await reachWait(window);
      await page.getByText(/^About .* left$/).waitFor();
      const error = page.getByRole("button", { name: "My wallet shows an error" });
      expect(await error.count(), "within the usual time").toBe(0);
      for (let beat = 0; beat < 13; beat += 1) await window.advance(5_000);
      await error.waitFor();
      for (const stage of ["In a block", "Accepted", /^Queued until \w+/, "Done"]) {
        await window.act("stake-step");
        await page.getByText(stage, { exact: true }).waitFor();
      }
    }));

  test("registers a new key from a file, and cancels it", () =>
    within({ at: "/stake/1234567" }, async (window) => {
      const { page } = window;
      await page.getByRole("button", { name: "Register a new key…" }).click();
      await page.getByText(/pq-registration --chain hoodi .* --start_index 1234567/).waitFor();
      await page.getByRole("button", { name: "Choose the registration file…" }).click();
      await page.getByRole("button", { name: "Choose the keystore…" }).click();
      await page.getByText("Compare this SHA-256 hash").waitFor();
      expect(await page.innerText("dialog dl")).toMatch(/SHA-256\s+9f86d081[\da-f]{56}/);
      expect(await window.asked("prepare_stake"), "not before the hashes are compared").toBe(0);
      await page.getByRole("button", { name: "The hashes match" }).click();
      await page.getByText("can only sign with the new key").waitFor();
      await page.getByRole("button", { name: "Sign in the browser" }).click();
      await page.getByText("Continue in your browser").waitFor();
      await window.advance(5_000);
      await reachWait(window);

      await page.getByRole("button", { name: "Cancel the registration…" }).click();
      await page.getByRole("button", { name: "Other options" }).click();
      await page.getByRole("button", { name: "Show the values" }).click();
      expect(await page.innerText("dialog")).toMatch(/Value\s+0 ETH.*Nonce\s+41.*None \(0x\).*same nonce/s);
    }));

  test("gets a new check for a transaction that has waited in the window", () =>
    within({ at: "/stake/1284310" }, async (window) => {
      await prepareWithdrawal(window);
      await window.advance(300_000);
      await window.page.getByText("Nothing was sent.").waitFor();
      expect(await window.asked("report_stake")).toBe(1);
    }));

  test("reads why an action is impossible", () =>
    within({ at: "/stake/1284311" }, async ({ page }) => {
      const withdraw = page.getByRole("button", { name: "Withdraw…" });
      await withdraw.click({ force: true });
      expect(await page.getByRole("dialog").count()).toBe(0);
      expect(await page.innerText(`[id="${(await withdraw.getAttribute("aria-describedby")) ?? ""}"]`)).toContain(
        "isn't a compounding validator",
      );
    }));

  test("gets no duplicate of a transaction that has left the window", () =>
    within({ at: "/stake/1284310" }, async (window) => {
      const { page } = window;
      await prepareWithdrawal(window);
      await closeDialog(window);
      expect(await window.asked("report_stake"), "this one has not left").toBe(1);
      await prepareWithdrawal(window);
      await page.getByRole("button", { name: "Show the values" }).click();
      await page.getByRole("button", { name: "Copy: Data" }).click();
      const digits = await page.locator("dialog code").allTextContents();
      expect(digits.join(""), "the groups add no spaces").toMatch(/^[\da-f]{96}0000000059682f00$/);
      expect(await page.locator("dialog dd.number").nth(1).textContent()).toMatch(/^0x\w{40}\s*$/);
      await eventually(async () => {
        expect(await page.evaluate(() => navigator.clipboard.readText())).toMatch(/^0x[\da-f]{96}0000000059682f00$/);
      });
      expect(await page.getByRole("button", { name: /Sign in the browser|for a Safe/ }).count()).toBe(0);
      expect(await faultsAt(window, { width: SMALLEST.width / 2, height: SMALLEST.height / 2 })).toEqual([]);
      await closeDialog(window);
      await page.getByText("An earlier transaction is still pending").waitFor();
      await page.getByRole("button", { name: "It will never be sent" }).click();
      await page.getByText("This won't cancel a transaction").waitFor();
      expect(await window.asked("report_stake")).toBe(1);
      await page.getByRole("button", { name: "Forget this transaction" }).click();
      await window.advance(1_000);
      await page.getByText("Send part of the stake").waitFor();
    }));

  test("moves a watched validator with a Safe, after a typed phrase", () =>
    within({ scenario: "safe", at: "/validators" }, async (window) => {
      const { page } = window;
      await page.getByRole("link", { name: "1234567" }).click();
      await page.getByRole("button", { name: "Move into the cluster" }).click();
      await page.getByLabel("Target validator").selectOption("1284310");
      await page.getByRole("dialog").getByRole("button", { name: "Next" }).click();
      const confirm = page.getByRole("button", { name: "Prepare the transaction" });
      await confirm.waitFor();
      await window.advance(11_000);
      expect(await confirm.getAttribute("aria-disabled")).toBe("true");
      await page.getByLabel("move permanently").fill("move permanently");
      await confirm.click();
      await page.locator("dialog button.first", { hasText: "file for a Safe" }).click();
      await page.getByRole("dialog").getByRole("button", { name: "I've sent it" }).click();
      await closeDialog(window);
      for (let stage = 0; stage < 2; stage += 1) await window.act("stake-step");
      await page
        .getByRole("alert")
        .getByText(/Keep the old validator running until \w+/)
        .waitFor();
      for (let stage = 0; stage < 2; stage += 1) await window.act("stake-step");
      await page.getByRole("link", { name: "Withdraw from the target validator" }).waitFor();
    }));

  test("deposits from the withdrawal address for one validator after the other, and Home says that it is sent", () =>
    within({ scenario: "deposit-ready", at: "/deposit" }, async (window) => {
      const { page } = window;
      for (const [button, validator] of [
        ["Deposit with your wallet", "1284310"],
        ["Deposit for the next validator", "1284311"],
      ] as const) {
        await page.getByRole("button", { name: button }).click();
        const key = KEYS[validator];
        await page.getByRole("heading", { name: "Deposit 1 ETH", exact: true }).waitFor();
        expect(await page.innerText("dialog dl")).toContain(`Validator key\n${key}`);
        expect(await page.textContent("dialog"), "the payer takes it from a wallet").not.toContain("5aAeb6053F");
        await page.getByText("Connect the wallet that controls the withdrawal address").waitFor();
        expect(await page.innerText("dialog"), "any account could send those").not.toMatch(/Safe|values/);
        await page.getByRole("button", { name: "Sign in the browser" }).click();
        await page.getByText("Continue in your browser").waitFor();
        const shown = (await page.textContent("dialog")) ?? "";
        expect(shown.replace(key, ""), "nothing else to copy").not.toMatch(/values|[0-9a-f]{40}/i);
        await window.advance(5_000);
        await reachWait(window);
      }
      await page.getByText("If you send another, you'll pay twice.").waitFor();
      expect(await page.innerText("main")).not.toMatch(/Use the launchpad|\.json/);
      expect(await page.locator("main button.first").count(), "both are on their way").toBe(0);
      expect(await window.asked("announce_deposit"), "the node announces them").toBe(0);
      await page.evaluate(() => {
        location.hash = "#/";
      });
      await page.getByRole("main").getByText("Deposit sent.").waitFor();
    }));

  test("gets the values of a top-up only for a pasted address that the page does not show", () =>
    within({ at: "/stake/1284310" }, async ({ page }) => {
      await page.getByRole("button", { name: /^Add/ }).click();
      await page.getByLabel("Amount in ETH").fill("2");
      await page.getByRole("checkbox").check();
      expect(await page.innerText("body")).not.toContain("1BeAed");
      await page
        .getByRole("dialog")
        .getByLabel("Withdrawal address")
        .fill("0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed");
      await page.keyboard.press("Enter");
      await page.getByRole("button", { name: "Prepare the transaction" }).click();
      await page.getByRole("button", { name: "Show the values" }).waitFor();
    }));

  test.each([
    ["not-signing", 0],
    ["abandoned", 1],
  ])("is offered the forced exit only after a day: %s", (scenario, offers) =>
    within({ scenario, at: "/alerts" }, async ({ page }) => {
      await page.getByRole("heading", { name: "Not enough operators to sign" }).waitFor();
      const link = "a:has-text('To force an exit')";
      expect(await page.locator(`${link}:not(ol a)`).count()).toBe(offers);
      // The checklist always has it, as the last resort.
      expect(await page.locator(`ol ${link}`).count()).toBe(1);
      await page.locator(`ol > li:last-child ${link}`).waitFor();
    }),
  );
});
