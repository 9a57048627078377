import { describe, expect, test } from "vitest";

import { LIDO } from "../../../crates/services/api/bindings/api";

import { findings } from "./axe";
import { foldFaults } from "./fold";
import { PASSPHRASE, saveCopy, see, stateThatClientIsGone, stopClient } from "./old-client";
import { CLIENTS, isAt, nameCluster, planUpToMoney, press, runHere, skipComputer } from "./setup";
import { within, type Window } from "./window";

const FEES = "0x52908400098527886E0F7030069857D2E4169EE7";

async function createInvitations({ page }: Window): Promise<void> {
  await press(page, "Next", "Save the plan");
  await skipComputer(page);
  await page.getByText("The plan", { exact: true }).click();
}

async function pass(window: Window, seconds: number): Promise<void> {
  for (let second = 0; second < seconds; second += 1) await window.advance(1_000);
}

/** Goes from the keystore page, with its keystores chosen, to the dialog that removes the keys. */
async function splitUpToRemoval(window: Window, usesApi: boolean): Promise<void> {
  const { page } = window;
  await page.getByLabel("Keystore password").fill("secret");
  await press(page, "Open the keystores", "Next", usesApi ? "Connect" : "Continue without the API");
  await planUpToMoney(page, "Family");
  if (!usesApi) await page.getByLabel("Fee recipient").fill(FEES);
  await createInvitations(window);
  await page.getByRole("button", { name: "Invite an operator to seat 2" }).click();
  await page.keyboard.press("Escape");
  await pass(window, 8);
  await press(page, "They match");
  await pass(window, 14);
  await press(page, "Remove the keys…");
}

function currentStep({ page }: Window): Promise<string> {
  return page.locator("nav [aria-current=step]").evaluate((step) => step.textContent.replace(/\s+/g, " ").trim());
}

describe("the owner of a validator", () => {
  test("is asked where the node runs and for a beacon node, and stays in the wizard", () =>
    within({ at: "/existing", scenario: "new" }, async (window) => {
      const { page } = window;
      await runHere(page);
      await isAt(page, CLIENTS);
      expect(await currentStep(window)).toBe("1 Ethereum clients");
      await press(page, "Back");
      await press(page, /^Run it in a cluster/, "Use it");
      await pass(window, 1);
      await isAt(page, "Which validator do you want to move?");
      expect(await currentStep(window)).toBe("2 Your validator");
    }));

  test("goes through the steps in order, and back through all of them", () =>
    within({ at: "/existing", scenario: "empty" }, async (window) => {
      const { page } = window;
      await page.getByLabel("Validator index").fill("1234567");
      await press(page, "Next", /^Split the key/);
      await page.getByLabel("Keystore password").fill("secret");
      await press(page, "Open the keystores", "Next", "Connect");
      await press(page, "Use my own computers");
      await page.getByLabel("Name of this computer").fill("laptop");
      await press(page, "Next");
      await nameCluster(page, "Family");

      for (const [title, step] of [
        ["Where should the money go?", "3 Plan"],
        ["Name your cluster", "3 Plan"],
        ["Who will run it?", "3 Plan"],
        ["Connect your validator client", "2 Your validator"],
        ["Validators for the cluster", "2 Your validator"],
        ["Open your keystores", "2 Your validator"],
        ["How do you want to move validator 1234567?", "2 Your validator"],
        ["Which validator do you want to move?", "2 Your validator"],
      ] as const) {
        await isAt(page, title);
        expect([await currentStep(window), await foldFaults(window, undefined)], title).toEqual([step, []]);
        await press(page, "Back");
      }
      await isAt(page, CLIENTS);
    }));

  test("sees the fee recipient next to the words of a split of three, and no warning about a first deposit", () =>
    within({ at: "/existing/1234567/split", scenario: "empty" }, async (window) => {
      const { page } = window;
      await page.getByLabel("Keystore password").fill("secret");
      await press(page, "Open the keystores", "Next", "Connect");
      await page.getByRole("radio", { name: "3", exact: true }).check();
      await planUpToMoney(page, "Family");
      await press(page, "Next");
      expect(await page.innerText("main")).not.toMatch(/first deposit|deposited yet/);
      await press(page, "Save the plan");
      await skipComputer(page);
      await page.getByRole("button", { name: "Invite an operator to seat 2" }).click();
      await page.keyboard.press("Escape");
      await pass(window, 8);

      const answer = await page.getByRole("button", { name: "They match" }).boundingBox();
      const fees = await page.locator("dt:has-text('Fee recipient') + dd").boundingBox();
      expect((fees?.y ?? Infinity) + (fees?.height ?? 0)).toBeLessThan(answer?.y ?? 0);
    }));

  test("can't split without an execution client", () =>
    within({ at: "/existing/1234567/split", scenario: "unused-execution" }, async ({ page }) => {
      await page.getByLabel("Keystore password").fill("secret");
      await press(page, "Open the keystores");
      await page.getByText(/execution client/).waitFor();
      expect(await page.getByRole("button", { name: "Next" }).getAttribute("aria-disabled")).toBe("true");
    }));

  test("can't pass a folder that Hearth can't check, except by stating that the client is gone", () =>
    within({ at: "/existing/1234567/split", scenario: "empty" }, async (window) => {
      const { page } = window;
      await page.getByRole("textbox", { name: "Keystore folder" }).fill("/home/sam/prysm");
      await splitUpToRemoval(window, false);
      await saveCopy(window);
      await see(window, "can't tell whether the keys are gone");
      const begin = page.getByRole("button", { name: "Start the key ceremony" });
      expect(await begin.count()).toBe(0);
      await stateThatClientIsGone(window);

      const history = page.getByRole("textbox", { name: "Old client's signing history" });
      await history.fill("");
      expect(await begin.getAttribute("aria-disabled"), "no history is chosen").toBe("true");
      const place = await begin.boundingBox();
      await page.getByLabel("Continue without the history").check();
      expect(await begin.boundingBox(), "no other button takes its place").toEqual(place);
      await page.getByLabel("Continue without the history").uncheck();
      await history.fill("/home/sam/prysm/export.json");
      await begin.click();
      await isAt(page, "Creating the keys");
    }));

  test("sends a server only the chosen keystores, gets the copy, and can put the keys back when leaving", () =>
    within({ at: "/existing/1234567/split", scenario: "server:empty" }, async (window) => {
      const { page } = window;
      await page.getByRole("radio", { name: "On this computer" }).check();
      await press(page, "Choose the files…");
      await page.getByText("1 file chosen").waitFor();
      await splitUpToRemoval(window, true);
      await saveCopy(window, null);
      await page.getByText("The copy is in /home/sam/chosen/hearth-key-copy.zip").waitFor();
      expect(await findings(window)).toEqual([]);
      await press(page, "Remove the keys now");
      await stopClient(window);
      await see(window, "Start the key ceremony");

      await press(page, "Cancel this cluster…");
      const dialog = page.getByRole("dialog");
      await dialog.getByText("miss their duties until you put them back").waitFor();
      await dialog.getByRole("button", { name: "Choose the files…" }).click();
      await dialog.getByLabel("Passphrase for the copy").fill(PASSPHRASE);
      await dialog.getByRole("button", { name: "Import into the old client" }).click();
      await page.getByText("The keys are back in the old client.").waitFor();
    }));

  test("goes on to the backup step after the ceremony, although the validator is already active", () =>
    within({ at: "/existing/1234567/split", scenario: "empty" }, async (window) => {
      const { page } = window;
      await splitUpToRemoval(window, false);
      await saveCopy(window);
      await see(window, "Start the key ceremony");
      await page.getByText("/home/sam/.lighthouse/hoodi/validators/slashing_protection.sqlite").waitFor();
      await press(page, "Start the key ceremony");
      await pass(window, 12);
      await press(page, "Continue");
      await pass(window, 2);
      await isAt(page, "Back up your key share");
      expect(await currentStep(window)).toMatch(/^\d+ Back up$/);
      expect(await page.innerText("nav ol")).not.toContain("Deposit");
    }));

  test("is warned about a pool's validator, and has to enter its fee recipient without the API", () =>
    within({ at: "/existing/1234567/split", scenario: "empty" }, async (window) => {
      const { page } = window;
      await page.getByRole("textbox", { name: "Keystore folder" }).fill("/home/sam/.rocketpool/data/validators");
      await page.getByLabel("Keystore password").fill("secret");
      await page.getByRole("button", { name: "Open the keystores" }).click();
      await page.getByRole("alert").getByText("can also recreate keys").waitFor();
      await press(page, "Next", "Continue without the API");
      await planUpToMoney(page, "Family");

      const next = page.getByRole("button", { name: "Next" });
      expect(await next.getAttribute("aria-disabled")).toBe("true");
      await page.getByLabel("Fee recipient").fill(FEES);
      await press(page, "Next", "Save the plan");
      expect(await window.asked("plan_cluster")).toBe(1);
    }));

  test("splits only the named key, and has Hearth take it out of the old client", () =>
    within({ at: "/", scenario: "empty" }, async (window) => {
      const { page } = window;
      await press(page, "Start", /^An existing validator/, /^Run it in a cluster/);
      await page.getByLabel("Validator index").fill("1234567");
      await page.keyboard.press("Enter");
      await page.getByRole("button", { name: /^Split the key/ }).click();
      expect(await window.asked("watch")).toBe(1);
      await page.getByRole("button", { name: "Lighthouse" }).waitFor();
      await page.getByRole("button", { name: "Open the keystores" }).click();
      await page.getByText("Couldn't find a password that unlocks /home/sam/.lighthouse/hoodi/").waitFor();
      await page.getByLabel("Keystore password").fill("secret");
      await page.getByRole("button", { name: "Open the keystores" }).click();
      await page.getByText("Validator 1234569 was skipped.").waitFor();
      expect(await page.getByLabel("Validator 1234567").isChecked()).toBe(true);
      expect(await page.getByLabel("Validator 1234568").isChecked()).toBe(false);
      await press(page, "Next");
      await page.getByLabel("Or the token itself").fill("wrong");
      expect(await page.getByLabel("Keymanager API address").inputValue()).toBe("http://127.0.0.1:5062");
      await press(page, "Connect");
      await page.getByText("The old client rejected the token.").waitFor();
      await page.getByLabel("Or the token itself").fill("");
      await press(page, "Connect");
      await planUpToMoney(page, "Family");
      expect(await page.getByLabel("Fee recipient").inputValue()).toBe(FEES);
      await page.getByText("“Sam's node”").waitFor();
      await page.getByText("The cluster will take over your validator.").waitFor();
      await createInvitations(window);
      await page.getByText("Already staked. Never pay for a deposit.").waitFor();
      await window.unfold("Risks");
      await page.getByText("Your keystore still holds the full key").waitFor();
      expect(await page.innerText("main")).not.toContain("One of you deposits");

      await page.getByRole("button", { name: "Invite an operator to seat 2" }).click();
      await page.keyboard.press("Escape");
      await pass(window, 8);
      await page.getByRole("button", { name: "They match" }).click();
      await pass(window, 14);
      const history = page.getByLabel("Old client's signing history", { exact: true });
      const begin = page.getByRole("button", { name: "Start the key ceremony" });
      expect(await history.count(), "the old client still signs").toBe(0);
      expect(await begin.count()).toBe(0);
      expect(await page.innerText("main")).not.toContain("nothing is lost");

      await page.getByRole("button", { name: "Remove the keys…" }).click();
      const remove = page.getByRole("button", { name: "Remove the keys now" });
      await page.getByText("first save an encrypted copy").waitFor();
      expect(await remove.count(), "there is no copy yet").toBe(0);
      await saveCopy(window);
      await page.getByRole("dialog").getByText("Validator 1234567").waitFor();
      await remove.click();
      for (const step of ["proposes a block in 2 minutes", "Now stop the old client", "Start the old client again"]) {
        await see(window, step);
        expect(await begin.count(), step).toBe(0);
        if (step === "Now stop the old client") await stopClient(window);
      }
      await see(window, "before you put the keys back in the old client");
      await page.getByText("Put the keys back", { exact: true }).waitFor();
      expect(await history.count(), "the old client has returned it").toBe(0);
      await begin.click();
      await page.getByRole("heading", { name: "Creating the keys" }).waitFor();
      await pass(window, 9);
      await page.getByText("Every operator has the old signing history.").waitFor();
      await page.getByText("Leave the old client running").waitFor();
    }));

  test("plans a consolidation only with the pasted address, so a mistyped index plans nothing", () =>
    within({ at: "/existing/1234567", scenario: "empty" }, async (window) => {
      const { page } = window;
      await page.getByRole("button", { name: "Consolidate (needs another 32 ETH)" }).click();
      await planUpToMoney(page, "Family");
      const address = page.getByLabel("Withdrawal address");
      expect((await page.innerText("main")) + (await address.inputValue())).not.toContain("1BeAed");
      await address.fill("0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359");
      await page.getByText("This validator has a different withdrawal address.").waitFor();
      expect(await page.getByRole("button", { name: "Next" }).getAttribute("aria-disabled")).toBe("true");
      await address.fill("0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed");
      await createInvitations(window);
      await page.getByText(/1 validator \(32 ETH to 2048 ETH, compounding/).waitFor();
    }));
});

describe("friends with less than 32 ETH each", () => {
  test("get the addresses of Lido without typing them", () =>
    within({ at: "/plan", scenario: "empty" }, async (window) => {
      const { page } = window;
      await planUpToMoney(page, "Family");
      await page.locator("label", { hasText: "Lido" }).click();
      await page.getByText("Lido requires you to use block builders").waitFor();
      await createInvitations(window);
      await page.getByText("Lido deposits 32 ETH").waitFor();
      const [shown, hoodi] = [
        (await page.innerText("main")).replace(/\s/g, ""),
        LIDO.find(({ network }) => network === "hoodi"),
      ];
      expect([shown.includes(hoodi?.vault ?? "-"), shown.includes(hoodi?.feeRecipient ?? "-")]).toEqual([true, true]);
    }));

  test("are told if their address is no Safe", () =>
    within({ at: "/plan", scenario: "empty" }, async ({ page }) => {
      await planUpToMoney(page, "Family");
      await page.locator("label", { hasText: "A Safe we already have" }).click();
      await page.getByLabel("Withdrawal address").fill("0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed");
      await page.getByText("This address isn't a Safe").waitFor();
    }));

  test("get Lido's file and no way to deposit", () =>
    within({ at: "/deposit", scenario: "lido" }, async ({ page }) => {
      await page.getByText("Pay the bond on Lido's website").waitFor();
      expect(
        await page
          .locator("main")
          .getByRole("button", { name: /deposit|launchpad/i })
          .count(),
      ).toBe(0);
    }));
});
