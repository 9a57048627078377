import { describe, expect, test } from "vitest";

import { findings } from "./axe";
import { chooseOwnPassphrase, readWords, typeWordsBack } from "./backup";
import { eventually, within, type Window } from "./window";

describe("the holder of key shares", () => {
  test("imports a signing history only after preview and phrase", () =>
    within({ at: "/slashing" }, async (window) => {
      const { page } = window;
      await window.unfold("Import slashing protection");
      const path = page.getByLabel("File", { exact: true });
      await path.fill("/home/sam/strange.json");
      await page.click("text=Preview changes");
      await page.waitForSelector("[role=alert]:has-text('The file was rejected')");
      await path.fill("/home/sam/old.json");
      await page.click("text=Preview changes");
      await page.waitForSelector("text=there's nothing to import");
      expect(await page.locator("button.danger").count()).toBe(0);

      await path.fill("/home/sam/new.json");
      await page.click("text=Preview changes");
      const add = page.locator("button.danger");
      const phrase = page.getByLabel("Type “import” to continue");
      await phrase.fill("import");
      expect(await add.getAttribute("aria-disabled")).toBe("true");
      await window.advance(11_000);
      await phrase.fill("");
      expect(await add.getAttribute("aria-disabled")).toBe("true");
      await phrase.fill("import");
      await add.click();
      await page.waitForSelector("text=Imported.");
    }));

  test("exports the signing history, but not over another file", () =>
    within({ at: "/slashing" }, async (window) => {
      const { page } = window;
      await window.unfold("Export slashing protection");
      await page.getByLabel("Save as", { exact: true }).fill("/home/sam/taken.json");
      await page.click("text=Save file");
      await page.waitForSelector("[role=alert]:has-text('never overwritten')");
      await page.getByLabel("Save as", { exact: true }).fill("/home/sam/free.json");
      await page.click("text=Save file");
      await page.waitForSelector("text=Saved to /home/sam/free.json");
    }));

  test("tests a backup only with the right passphrase", () =>
    within({ at: "/keys", scenario: "unsaved" }, async (window) => {
      const { page } = window;
      await page.waitForSelector("text=Not backed up yet");
      const mark = page.getByRole("navigation").getByRole("img", { name: /back/i });
      await mark.waitFor();
      const [newFile, file] = [
        page.getByLabel("Save as", { exact: true }),
        page.getByLabel("Backup file", { exact: true }),
      ];
      await newFile.fill("/media/stick/sam.hearthbackup");
      await chooseOwnPassphrase(page, "aaaaaaaaaaaa");
      await page.waitForSelector("text=too easy to guess");
      expect(await page.getByRole("button", { name: "Save and test" }).getAttribute("aria-disabled")).toBe("true");
      await page.getByLabel("Passphrase", { exact: true }).fill("amber bridge");
      await page.getByRole("button", { name: "Show (Passphrase)" }).click();
      expect(await page.getByLabel("Passphrase", { exact: true }).getAttribute("type")).toBe("text");
      await page.getByLabel("Repeat the passphrase").fill("amber bridges");
      await page.waitForSelector("text=The passphrases don't match.");
      await page.getByLabel("Repeat the passphrase").fill("amber bridge");
      await page.click("text=Save and test");
      await window.unfold("More about this backup");
      await page.waitForSelector("text=Backup saved to /media/stick/sam.hearthbackup");
      await page.waitForSelector("text=Backed up and tested.");
      await page.click("text=Test an existing backup");
      await file.fill("/media/stick/sam.hearthbackup");
      await page.getByLabel("Passphrase", { exact: true }).last().fill("amber bride");
      await page.click("button:has-text('Test backup')");
      await page.waitForSelector("[role=alert]:has-text('Enter the passphrase for this backup')");
      await page.getByLabel("Passphrase", { exact: true }).last().fill("amber bridge");
      await page.click("button:has-text('Test backup')");
      await page.waitForSelector("text=This backup can be restored");
      await page.waitForSelector("text=Backed up and tested.");
      // Tasks come with the node's next view.
      await window.advance(1_000);
      expect(await mark.count(), "the menu has no mark").toBe(0);
    }));

  test("backs up a server with generated words, and types no path", () =>
    within({ at: "/keys", scenario: "server:unsaved" }, async (window) => {
      const { page } = window;
      const typed = page.getByLabel("Type the passphrase");
      const save = page.getByRole("button", { name: "Save and test" });
      const words = await readWords(page);
      expect(await page.getByLabel("Save as", { exact: true }).count()).toBe(0);

      await page.getByRole("button", { name: "Copy", exact: true }).click();
      await eventually(async () => {
        expect(await page.evaluate(() => navigator.clipboard.readText())).toBe(words.join(" "));
      });

      await typed.fill(words.with(2, "mistake").join(" "));
      await page.getByText("Word 3 doesn't match.").waitFor();
      expect(await save.getAttribute("aria-disabled")).toBe("true");
      expect(await page.locator("ol.words").innerText(), "the words hide while typing").not.toMatch(/[a-z]/);

      await typed.fill(words.join(" "));
      await save.click();
      await page.getByRole("heading", { name: "Your backup works" }).waitFor();
      expect(await page.innerText("main")).toMatch(/hearth-sunday-supper-\d{4}-\d\d-\d\d-\d{6}\.hearthbackup/);
      expect(await findings(window)).toEqual([]);
    }));

  test("enters a pasted passphrase again before the deposit", () =>
    within({ at: "/keys", scenario: "queued" }, async (window) => {
      const { page } = window;
      const words = await readWords(page);
      await page.getByRole("button", { name: "Copy", exact: true }).click();
      await page.getByLabel("Type the passphrase").press("Control+V");
      await page.getByLabel("Save as", { exact: true }).fill("/home/sam/seat.hearthbackup");
      await page.getByRole("button", { name: "Save and test" }).click();
      await page.getByText("You pasted the passphrase").waitFor();

      await page.evaluate(() => (location.hash = "#/deposit"));
      const passphrase = page.getByLabel("Passphrase", { exact: true });
      const check = page.getByRole("button", { name: "Check the passphrase" });
      await passphrase.fill("amber bridge");
      await eventually(async () => {
        expect(await page.evaluate(() => navigator.clipboard.readText())).toBe("");
      });
      expect(await findings(window)).toEqual([]);
      await check.click();
      await page.getByText("Wrong passphrase.").waitFor();
      await passphrase.fill(words.join(" "));
      await check.click();
      await check.waitFor({ state: "detached" });
    }));

  test("is warned before and after a threshold of backups is in one place", () =>
    within({ at: "/keys", scenario: "unsaved" }, async (window) => {
      const { page } = window;
      const cluster = "0x5f3a9c1e77d04b62a8e1f0937c6d5b2e4a1908f7d3c2b6e5940a7f1d8c3e9b24";
      const others = [1, 3].map((seat) => ({ cluster, seat, path: `/home/sam/${seat}`, needsRecall: false }));
      await page.evaluate((json) => {
        localStorage.setItem("hearth.saved-backups", json);
      }, JSON.stringify(others));
      await page.reload();
      await page.getByText("Don't save this backup to this computer").waitFor();
      await typeWordsBack(page);
      await page.getByRole("button", { name: "Save and test" }).click();
      await page.getByRole("heading", { name: "Your backup works" }).waitFor();
      await page.getByText("You saved the backups of seats 1, 2, 3 to this computer.").waitFor();
      expect(await findings(window)).toEqual([]);
    }));

  test("invites the others to replace an operator", () =>
    within({ at: "/operators" }, async (window) => {
      const { page } = window;
      await page.getByRole("link", { name: "Replace… Tomás" }).click();
      await page.waitForSelector("text=A new operator takes over from Tomás");
      await page.click("button:has-text('Ask the operators')");
      await page.waitForSelector("text=Tomás is leaving.");
      const seats = await page.getByRole("list", { name: "Open seats" }).locator("li").allInnerTexts();
      expect(seats.map((seat) => seat.replace(/\s+/g, " "))).toEqual([
        "Maya asked in their app Send a link instead",
        "Priya asked in their app Send a link instead",
        "New operator Invite",
      ]);
      expect(await page.locator("[data-seat] .name").allInnerTexts()).toEqual(["Maya", "you", "Priya", "New operator"]);
      await page.getByRole("button", { name: "Cancel this change…" }).waitFor();
      for (let beat = 0; beat < 8; beat += 1) await window.advance(1_000);
      await page.waitForSelector("h1:has-text('Call your friends')");
      expect(await page.locator("ol[aria-label='Words to compare'] li").count()).toBe(6);
    }));

  test("reads the request to replace an operator, and takes part without a link", () =>
    within({ scenario: "asked" }, async ({ page }) => {
      await page.getByRole("button", { name: "View the request" }).click();
      await page.getByText("Tomás is leaving.").waitFor();
      await page.getByLabel("I've talked to Maya about this change.").check();
      await page.getByRole("button", { name: "Accept" }).click();
      await page.getByText("of 4 seats taken").waitFor();
    }));

  test("destroys the old key share, which makes the others worthless", () =>
    within({ scenario: "keys-replaced" }, async (window) => {
      const { page } = window;
      await page.getByText("Old key shares can still sign.").waitFor();
      await page.getByRole("button", { name: "See what to do" }).click();
      await page.waitForSelector("text=Still dangerous");
      await page.click("button:has-text('Destroy my old key shares')");
      const dialog = page.getByRole("dialog");
      await dialog.getByText("/home/sam/old.hearthbackup").waitFor();
      await dialog.getByRole("textbox").fill("destroy");
      const destroy = dialog.getByRole("button", { name: "Destroy my old key shares" });
      expect(await destroy.getAttribute("aria-disabled"), "there is time to read").toBe("true");
      await window.advance(11_000);
      await destroy.click();
      await dialog.getByText("Your old key shares have been destroyed").waitFor();
      await page.keyboard.press("Escape");
      await page.waitForSelector("text=Harmless");
    }));

  test("sees keys, signing history and duties of one cluster", () =>
    within({ at: "/shares", scenario: "several" }, async (window) => {
      const first = window.page.locator("tbody th").first();
      const switcher = window.page.locator("header select");
      const ofOne = await first.innerText();
      await switcher.selectOption({ label: "Lighthouse Guild" });
      await window.page.waitForSelector(`tbody tr:not(:has-text("${ofOne.trim()}"))`);
      const ofGuild = await first.innerText();
      expect(ofGuild).not.toBe(ofOne);
      await window.page.evaluate(() => {
        location.hash = location.hash.replace("shares", "slashing");
      });
      await window.page.waitForSelector("h1:has-text('Slashing protection')");
      await eventually(async () => {
        expect(await first.innerText()).toBe(ofGuild);
      });
      await window.page.click("nav >> text=Activity");
      expect(await switcher.locator("option:checked").innerText()).toBe("Lighthouse Guild");
      await window.page.click("nav >> text=Alerts");
      await switcher.selectOption({ label: "All clusters" });
      await window.page.waitForSelector("text=The cluster in office-old isn't running");
    }));

  test("imports a Charon cluster only after confirming its stop", () =>
    within({ at: "/clusters", scenario: "empty" }, async (window) => {
      await window.page.click("text=Move from Charon");
      const take = window.page.locator("button", { hasText: "Move to Hearth" });
      expect(await take.getAttribute("aria-disabled")).toBe("true");
      const folder = window.page.getByLabel("Charon folder", { exact: true });
      await folder.fill("/home/sam/absent");
      expect(await take.getAttribute("aria-disabled")).toBe("true");
      const relays = window.page.getByRole("button", { name: "Use Obol's relays" });
      await relays.click();
      await relays.waitFor({ state: "detached" });
      await window.page.click("text=Charon and its validator client are stopped");
      await take.click();
      await window.page.waitForSelector("text=The file couldn't be read.");
      await window.page.getByLabel("Choose… (Charon folder)").click();
      await eventually(async () => {
        expect(await folder.inputValue()).toBe("/home/sam/chosen");
      });
      await take.click();
      await window.page.waitForSelector("text=Your node is starting this cluster now");
      await window.page.click("text=Open the cluster");
      await window.advance(1_000);
      await window.page.waitForSelector("h1:has-text('Sunday Supper')");
    }));
});

describe("a backup that takes longer than its call", () => {
  const PATH = "/media/stick/hearth.hearthbackup";
  const LATE = "The node hasn't replied yet.";

  async function save(window: Window): Promise<void> {
    const { page } = window;
    await window.act("slow-backups");
    await page.getByLabel("Save as", { exact: true }).fill(PATH);
    await typeWordsBack(page);
    await page.getByRole("button", { name: "Save and test" }).click();
    await page.getByText(LATE).waitFor();
  }

  test("is tested in the setup without another click", () =>
    within({ scenario: "queued", at: "/setup/backup" }, async (window) => {
      await save(window);
      expect(await window.asked("practise_restore")).toBe(0);
      await window.advance(70_000);
      await eventually(async () => {
        expect(await window.asked("practise_restore")).toBe(1);
      });
      await window.advance(70_000);
      await window.page.getByText("Backed up and tested.").waitFor();
      await window.unfold("More about this backup");
      expect(await window.page.innerText("main")).toContain(`Backup saved to ${PATH}.`);
      expect(await window.asked("back_up")).toBe(1);
    }));

  test("is not mistaken for an earlier one at the same place", () =>
    within({ at: "/keys" }, async (window) => {
      const { page } = window;
      await save(window);
      expect(await page.innerText("main")).not.toContain("Your backup works");
      await window.advance(130_000);
      await eventually(async () => {
        expect(await window.asked("practise_restore")).toBe(1);
      });
      expect(await page.innerText("main"), "the earlier test does not count").not.toContain("Your backup works");
      await window.advance(130_000);
      await window.unfold("More about this backup");
      await page.getByText(`Backup saved to ${PATH}.`).waitFor();
      expect(await page.innerText("main")).not.toContain(LATE);
      await page.click("text=Test an existing backup");
      expect(await page.getByLabel("Backup file", { exact: true }).inputValue()).toBe(PATH);
    }));
});
