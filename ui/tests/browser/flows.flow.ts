import { describe, expect, test } from "vitest";

import { eventually, within, type Window } from "./window";

describe("a user of the window", () => {
  const state = (window: Window): Promise<string> => window.page.innerText("header .state");

  test("sees an operator go offline and return", () =>
    within({}, async (window) => {
      expect(await state(window)).toContain("4 of 4 operators online");
      await window.act("maya-dark");
      await window.page.waitForSelector("header .state:has-text('3 of 4 operators online, none to spare')");
      expect(await window.page.getAttribute("a[aria-label$=alert]", "aria-label")).toBe("1 alert");
      const banner = window.page.getByRole("region", { name: "State" });
      expect(await banner.innerText()).toMatch(/Maya has been offline for 1 minute.\s+Still signing, none to spare./);
      await banner.getByRole("button", { name: "Copy message" }).click();
      expect(await window.page.evaluate(() => navigator.clipboard.readText())).toContain("Hi Maya");
      await window.act("maya-back");
      await window.page.waitForSelector("header .state:has-text('4 of 4 operators online')");
      await banner.getByText("All is well.").waitFor();
    }));

  test("sees a lost connection within 15 seconds", () =>
    within({}, async (window) => {
      await window.act("lose");
      expect(await window.page.isVisible("#not-connected-title")).toBe(false);
      for (let beat = 0; beat < 16; beat += 1) await window.advance(1_000);
      await window.page.waitForSelector("#not-connected-title");
      expect(await state(window)).toContain("Not connected");
      await window.act("return");
      await window.page.waitForSelector("#not-connected-title", { state: "detached" });
      expect(await state(window)).toContain("4 of 4");
    }));

  test("causes new requests only for new data", () =>
    within({ at: "/duties" }, async (window) => {
      await window.advance(1_000);
      const asked = async (): Promise<number> => (await window.asked("history")) + (await window.asked("duties"));
      const before = await asked();
      for (let beat = 0; beat < 10; beat += 1) await window.advance(1_000);
      // At most one duty ends in ten seconds, which causes one more request for each list.
      expect((await asked()) - before).toBeLessThanOrEqual(2);
    }));

  test("sees current data after a lost update", () =>
    within({}, async (window) => {
      await window.drop();
      await window.act("maya-dark");
      await window.page.waitForSelector("header .state:has-text('3 of 4')");
    }));

  test("opens a duty with the keyboard only", () =>
    within({}, async (window) => {
      const { keyboard } = window.page;
      await window.tabTo(/^Activity/);
      await keyboard.press("Enter");
      await window.page.waitForSelector("[role=gridcell]");
      await window.tabTo(/slot/);
      await keyboard.press("ArrowLeft");
      await keyboard.press("Enter");
      await window.page.waitForSelector("dialog");
      await keyboard.press("Escape");
      await window.page.waitForSelector("dialog", { state: "detached" });
      expect(await window.focused()).toMatch(/slot/);
    }));

  test("opens screens from the palette and keeps the focus", () =>
    within({}, async (window) => {
      const { page } = window;
      const { keyboard } = page;
      await keyboard.press("Control+k");
      await keyboard.type("about");
      await keyboard.press("Enter");
      await page.waitForSelector("h1:has-text('General')");
      expect(await window.focused()).toBe("General");
      await keyboard.press("Control+k");
      await page.waitForSelector("dialog");
      await keyboard.press("Escape");
      await page.waitForSelector("dialog", { state: "detached" });
      expect(await window.focused()).toBe("General");
    }));

  test("can stop the node only after ticking every statement", () =>
    within({ at: "/settings/node" }, async (window) => {
      const { page } = window;
      await page.click("text=Stop node…");
      await page.locator("dialog").getByText("Good time to restart: now until").waitFor();
      const confirm = page.locator("dialog button.danger");
      // A disabled button stays in the tab order, so that its reason can be found. Pressing it does nothing.
      await confirm.press("Enter");
      expect(await page.locator("dialog [role=status]").count()).toBe(0);
      for (const box of await page.locator("dialog input[type=checkbox]").all()) await box.check();
      await confirm.click();
      await page.waitForSelector("dialog :text('Finishing first')");
    }));

  test("can double-click where one click is enough", () =>
    within({ scenario: "gathering", at: "/forming" }, async (window) => {
      const { page } = window;
      await page.getByRole("button", { name: "I am ready", exact: true }).dblclick();
      await page.getByRole("button", { name: "I am not ready" }).waitFor();
      await window.open({ at: "/settings/node" });
      await page.getByRole("button", { name: "Stop node…" }).dblclick();
      await page.waitForSelector("dialog input[type=checkbox]");
      await window.open({ scenario: "release", at: "/about" });
      const previews = page.getByRole("switch", { name: "Use previews of coming versions" });
      await previews.dblclick();
      expect(await previews.getAttribute("aria-checked")).toBe("true");
      await page.getByRole("button", { name: "Update at a good time" }).click({ position: { x: 12, y: 12 } });
      // The node replies between the two clicks, so the pointer is on another button.
      await window.advance(1_000);
      await page.getByText("The new version is ready.").waitFor();
      await window.clickAgain();
      expect(await window.asked("update"), "only the first click counts").toBe(1);
    }));

  test("opens nothing behind a dialog that a double click closes", () =>
    within({ at: "/duties" }, async ({ page }) => {
      await page.click("[role=gridcell][aria-label*=late] >> nth=-1");
      // The button that opens the command palette is at the same place.
      await page
        .locator("dialog")
        .getByRole("button", { name: "Close", exact: true })
        .dblclick({ position: { x: 8, y: 16 } });
      await page.waitForSelector("dialog", { state: "detached" });
    }));

  test("restarts the node in turn with the others, or at once", () =>
    within({ at: "/settings/node" }, async (window) => {
      const { page } = window;
      await page.getByRole("button", { name: "Restart…" }).click();
      const dialog = page.locator("dialog");
      await dialog.getByText("continues without this node").waitFor();
      await dialog.getByRole("button", { name: "Restart at a good time" }).click();
      await dialog.getByText("1 of 3 operators agree so far.").waitFor();
      await dialog.getByRole("button", { name: "Restart now" }).click();
      await dialog.getByText("The node restarts.").waitFor();
    }));

  test("imports a signing history only after preview and phrase", () =>
    within({ at: "/slashing" }, async (window) => {
      const { page } = window;
      await window.unfold("Import slashing protection");
      const path = page.getByLabel("File", { exact: true });
      await path.fill("/home/sam/strange.json");
      await page.click("text=See what it changes");
      await page.waitForSelector("[role=alert]:has-text('The file was rejected')");
      await path.fill("/home/sam/old.json");
      await page.click("text=See what it changes");
      await page.waitForSelector("text=there is nothing to import");
      expect(await page.locator("button.danger").count()).toBe(0);

      await path.fill("/home/sam/new.json");
      await page.click("text=See what it changes");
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

  test("sees their beacon nodes as soon as the node is back, and adds one to them", () =>
    within({ at: "/settings/node" }, async (window) => {
      const { page } = window;
      const nodes = page.getByRole("region", { name: "Your beacon nodes" });
      await window.act("lose");
      await page.click("main >> text=Alerts");
      await page.click("main >> text=Node");
      await window.unfold("Your beacon nodes");
      await nodes.getByText("The state is unknown until the node responds.").waitFor();
      await window.act("return");
      await nodes.getByText("used first").waitFor();
      await page.getByLabel("Address of a beacon node").fill("http://nas.local:5052");
      await page.getByRole("button", { name: "Add", exact: true }).click();
      await nodes.getByText("http://127.0.0.1:5052").waitFor();
      await nodes.getByText("http://nas.local:5052").waitFor();
    }));

  test("sees failed checks and runs them again", () =>
    within({ scenario: "unfit", at: "/settings/checks" }, async (window) => {
      const { page } = window;
      await page.waitForSelector("text=2 problems can stop your node from working.");
      await page.waitForSelector("li:has-text('240 ms ahead'):has-text('Problem')");
      await page.click("text=Check again");
      await page.waitForSelector("text=2 problems can stop your node from working.");
    }));

  test("stops an operator in the demo and leaves the demo", () =>
    within({ scenario: "empty" }, async (window) => {
      const { page } = window;
      await page.click("text=See a running cluster");
      await page.waitForSelector("text=Leave practice");
      await window.advance(1_000);
      await page.click("text=Stop Maya");
      await window.advance(1_000);
      await page.waitForSelector("header .state:has-text('3 of 4')");
      await page.click("text=Start Maya");
      await window.advance(1_000);
      await page.waitForSelector("header .state:has-text('4 of 4')");
      await page.click("text=Leave practice");
      await page.waitForSelector("text=Leave practice", { state: "detached" });
      await window.advance(1_000);
      await page.waitForSelector("header .state:has-text('No cluster yet')");
      expect(await page.isVisible("text=Leave practice")).toBe(false);
    }));

  test("can stop an operator of the demo after a first try failed", () =>
    within({ scenario: "empty" }, async (window) => {
      const { page } = window;
      await page.click("text=See a running cluster");
      await page.waitForSelector("text=Leave practice");
      await window.advance(1_000);
      const stop = page.locator("button:not([aria-disabled=true])", { hasText: "Stop Maya" });
      await window.act("lose");
      await stop.click();
      await page.getByText("The practice does not respond.").waitFor();
      await window.act("return");
      await stop.click();
      await window.advance(1_000);
      await page.waitForSelector("header .state:has-text('3 of 4')");
    }));

  test("tests a backup only with the right passphrase", () =>
    within({ at: "/keys", scenario: "unsaved" }, async (window) => {
      const { page } = window;
      await page.waitForSelector("text=Not backed up yet");
      const [newFile, file] = [
        page.getByLabel("Save as", { exact: true }),
        page.getByLabel("Backup file", { exact: true }),
      ];
      await newFile.fill("/media/stick/sam.hearthbackup");
      await page.getByLabel("Passphrase", { exact: true }).first().fill("amber bridge");
      await page.getByLabel("Repeat the passphrase").fill("amber bridges");
      await page.waitForSelector("text=The two passphrases are not the same.");
      await page.getByLabel("Repeat the passphrase").fill("amber bridge");
      await page.click("text=Save backup");
      await page.waitForSelector("text=Backup saved to /media/stick/sam.hearthbackup");
      await page.waitForSelector("text=The backup was never tested");
      await file.fill("/media/stick/sam.hearthbackup");
      await page.getByLabel("Passphrase", { exact: true }).last().fill("amber bride");
      await page.click("button:has-text('Test backup')");
      await page.waitForSelector("[role=alert]:has-text('Type the passphrase')");
      await page.getByLabel("Passphrase", { exact: true }).last().fill("amber bridge");
      await page.click("button:has-text('Test backup')");
      await page.waitForSelector("text=This backup can be restored");
      await page.waitForSelector("text=Backed up, and the backup was tested.");
      expect(await page.getByRole("img", { name: /Back/ }).count(), "the menu has no mark").toBe(0);
    }));

  test("invites the others to replace an operator", () =>
    within({ at: "/operators" }, async (window) => {
      const { page } = window;
      await page.getByRole("link", { name: "Replace… Tomás" }).click();
      await page.waitForSelector("text=A new operator takes the place of Tomás");
      await page.click("button:has-text('Ask the operators')");
      await page.waitForSelector("text=Tomás leaves.");
      const seats = await page.getByRole("region", { name: "Seats" }).locator("li").allInnerTexts();
      expect(seats.map((seat) => seat.replace(/\s+/g, " "))).toEqual([
        "1 Maya asked in their app Send a link instead",
        "2 Sam (you) online",
        "3 Priya asked in their app Send a link instead",
        "4 New operator waiting for an operator Invite",
      ]);
      await page.getByRole("button", { name: "Cancel this change…" }).waitFor();
      for (let beat = 0; beat < 8; beat += 1) await window.advance(1_000);
      await page.waitForSelector("h2:has-text('Compare the words')");
      expect(await page.locator("ol[aria-label='Matching words'] li").count()).toBe(6);
    }));

  test("reads the request to replace an operator, and takes part without a link", () =>
    within({ scenario: "asked" }, async ({ page }) => {
      await page.getByRole("button", { name: "Read the request" }).click();
      await page.getByText("Tomás leaves.").waitFor();
      await page.getByLabel("I have talked to Maya about this change.").check();
      await page.getByRole("button", { name: "Take part" }).click();
      await page.waitForSelector("h2:has-text('Seats')");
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
      await dialog.getByText("Your old key shares are destroyed").waitFor();
      await page.keyboard.press("Escape");
      await page.waitForSelector("text=Worthless");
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
      await window.page.waitForSelector("text=The cluster in office-old does not run");
    }));

  test("learns what to do about a cluster that does not run", () =>
    within({ at: "/clusters", scenario: "several" }, async ({ page }) => {
      await page
        .getByRole("listitem")
        .filter({ hasText: "office-old" })
        .getByRole("link", { name: "See what to do" })
        .click();
      await page.getByText("If the cluster does not run after 10 minutes, restart the node.").waitFor();
    }));

  test("imports a Charon cluster only after confirming its stop", () =>
    within({ at: "/clusters", scenario: "empty" }, async (window) => {
      await window.page.click("text=Move from Charon");
      const take = window.page.locator("button", { hasText: "Move to Hearth" });
      expect(await take.getAttribute("aria-disabled")).toBe("true");
      const folder = window.page.getByLabel("Charon's folder", { exact: true });
      await folder.fill("/home/sam/absent");
      expect(await take.getAttribute("aria-disabled")).toBe("true");
      const relays = window.page.getByRole("button", { name: "Use Obol's relays" });
      await relays.click();
      await relays.waitFor({ state: "detached" });
      await window.page.click("text=Charon and its validator client are stopped");
      await take.click();
      await window.page.waitForSelector("text=The file could not be read.");
      await window.page.getByLabel("Choose… (Charon's folder)").click();
      await eventually(async () => {
        expect(await folder.inputValue()).toBe("/home/sam/chosen");
      });
      await take.click();
      await window.page.waitForSelector("text=Your node starts this cluster now");
      await window.page.click("text=Open the cluster");
      await window.advance(1_000);
      await window.page.waitForSelector("h1:has-text('Sunday Supper')");
    }));

  test("sets the address of another operator", () =>
    within({ at: "/addresses" }, async (window) => {
      const addresses = window.page.getByRole("main");
      const maya = addresses.getByLabel("Address of Maya");
      await maya.fill("home.example:3610");
      // New views of the node do not interrupt the typing.
      await window.advance(6_000);
      expect(await maya.evaluate((field) => field === document.activeElement)).toBe(true);
      await addresses.getByText("Save", { exact: true }).click();
      await addresses.getByText("Saved.").waitFor();
      expect(await maya.inputValue()).toBe("home.example:3610");
    }));

  test("names the node, but not with a name that is too long", () =>
    within({ at: "/settings/node/name" }, async (window) => {
      const { page } = window;
      const name = page.getByLabel("Name", { exact: true });
      await name.fill("é".repeat(17));
      await page.waitForSelector("text=2 bytes too long");
      await name.fill("Sam at the lake");
      await page.getByRole("button", { name: "Save", exact: true }).click();
      await page.waitForSelector("text=Restart the node to use the new settings");
    }));

  test("uses the relays of Obol after one click", () =>
    within({ at: "/settings/node/reach" }, async ({ page }) => {
      const relays = page.getByLabel("Relays", { exact: true });
      const use = page.locator('button:has-text("Use Obol\'s relays")');
      await use.waitFor();
      expect(await relays.inputValue()).toBe("");
      expect(await page.innerText("main")).toContain("cannot read their messages");
      await use.click();
      await use.waitFor({ state: "detached" });
      expect(await relays.inputValue()).toContain("https://2.relay.obol.dev");
      expect(await page.innerText("main")).toContain("cannot read their messages");
    }));

  test("adds a notification channel, tests it and removes it", () =>
    within({ at: "/settings/alerts" }, async (window) => {
      const { page } = window;
      await page.waitForSelector("text=No channel yet");
      await page.getByLabel("Webhook").check();
      await page.getByLabel("Webhook URL").fill("https://hooks.example/nowhere");
      await page.click("button:has-text('Add and send test')");
      await page.waitForSelector("text=The message was not delivered.");
      await page.waitForSelector("text=https://hooks.example/…");
      expect(await page.content()).not.toContain("hooks.example/nowhere");
      await page.getByLabel("ntfy").check();
      await page.getByLabel("Topic").fill("hearth-hunter2");
      await page.click("button:has-text('Add and send test')");
      await page.waitForSelector("text=Test sent.");
      await page.getByLabel("Lowest severity for ntfy https://ntfy.sh/…").selectOption("critical");
      await page.waitForSelector("text=Saved.");
      await page.click("button[aria-label='Remove ntfy https://ntfy.sh/…']");
      await page.waitForSelector("text=Its secrets are deleted");
    }));

  test("sees that a choice was not stored, and repeats it", () =>
    within({ at: "/settings/alerts" }, async (window) => {
      const { page } = window;
      await page.getByLabel("Topic").fill("hearth-hunter2");
      await page.click("button:has-text('Add and send test')");
      const least = page.getByLabel("Lowest severity for ntfy https://ntfy.sh/…");
      await least.waitFor();
      await window.act("lose");
      await least.selectOption("critical");
      expect(await least.inputValue()).toBe("warning");
      await window.act("return");
      await least.selectOption("critical");
      await page.waitForSelector("text=Saved.");
      expect(await least.inputValue()).toBe("critical");
      await page.click("main >> text=Privacy");
      await window.unfold("Explain missed duties together");
      const never = page
        .getByRole("region", { name: "Explain missed duties together" })
        .getByLabel("Never", { exact: true });
      await never.waitFor();
      await window.act("lose");
      await never.click();
      expect(await never.isChecked()).toBe(false);
      await window.act("return");
      await never.click();
      await eventually(async () => {
        expect(await never.isChecked()).toBe(true);
      });
    }));

  test("snoozes an alert, mutes its kind and undoes that", () =>
    within({ at: "/alerts", scenario: "troubled" }, async (window) => {
      const card = window.page.locator("article", { hasText: "A beacon node is not working" });
      const bell = (): Promise<string | null> => window.page.getAttribute("a[aria-label*=alert]", "aria-label");
      const before = Number.parseInt((await bell()) ?? "", 10);
      await card.getByText("Why this alert?").click();
      expect(await card.innerText()).toContain("Starts when");
      // Changes in the node arrive with its next view.
      const press = async (name: string): Promise<void> => {
        await card.getByText(name).click();
        await window.advance(1_000);
      };
      await press("Snooze 1 h");
      await card.getByText("Snoozed until").waitFor();
      await eventually(async () => {
        expect(Number.parseInt((await bell()) ?? "0", 10)).toBe(before - 1);
      });
      await press("End the snooze");
      await press("Mute this kind");
      await card.getByText("Muted", { exact: true }).waitFor();
      await window.page.click("[role=status] >> text=Undo");
      await window.advance(1_000);
      await press("Mute this kind");
      await card.getByText("Muted", { exact: true }).waitFor();
      await window.page.click("nav >> text=Settings");
      await window.page.click("main >> text=Alerts");
      await window.unfold("Muted kinds");
      await window.page.click("text=Unmute: Beacon node not working");
      await window.page.waitForSelector("text=Nothing is muted.");
      await window.unfold("Daily digest");
      await window.page.click("text=Turn the digest off");
      await window.page.waitForSelector("text=The digest is off.");
    }));

  test("sets listen addresses and metrics, and turns metrics off", () =>
    within({ at: "/settings/advanced" }, async (window) => {
      const address = window.page.getByLabel("Address", { exact: true });
      await address.fill("localhost");
      await window.page.getByLabel("Save (Address)").click();
      await window.page.waitForSelector("text=Your input was not accepted.");
      await address.fill("127.0.0.1:3620");
      await window.page.getByLabel("Save (Address)").click();
      await window.page.waitForSelector("text=Set to http://127.0.0.1:3620/metrics.");
      await window.page.getByRole("region", { name: "Metrics" }).getByText("Turn off").click();
      await window.page.waitForSelector("text=Metrics are off.");
      await window.unfold("How operators reach you");
      await window.page.getByLabel("Addresses to listen on", { exact: true }).fill("0.0.0.0:3999");
      await window.page.getByLabel("Save (Addresses to listen on)").click();
      await window.page.waitForSelector("text=Saved");
    }));

  test("sets quiet hours over midnight and turns them off", () =>
    within({ at: "/settings/alerts" }, async (window) => {
      const { page } = window;
      await window.unfold("Quiet hours");
      await page.waitForSelector("text=Quiet hours are off.");
      await page.getByLabel("From", { exact: true }).fill("07:00");
      await page.waitForSelector("text=Choose two different times.");
      await page.getByLabel("From", { exact: true }).fill("23:30");
      await page.click("button:has-text('Set')");
      await page.waitForSelector("text=Every day from 23:30 to 07:00.");
      await page.click("button:has-text('Turn off')");
      await page.waitForSelector("text=Quiet hours are off.");
    }));

  test("turns the heartbeat on without seeing its secret URL", () =>
    within({ at: "/settings/alerts" }, async (window) => {
      const { page } = window;
      await window.unfold("Heartbeat");
      await page.waitForSelector("text=The heartbeat is off.");
      await page.getByLabel("Heartbeat URL").fill("https://hc.example/hunter2");
      await page.click("button:has-text('Turn on the heartbeat')");
      await page.waitForSelector("text=The node calls https://hc.example/… every 5 minutes. The last call arrived");
      expect(await page.content()).not.toContain("hunter2");
      await page.click("button:has-text('Turn off the heartbeat')");
      await page.waitForSelector("text=The heartbeat is off.");
    }));

  test("sets when the node starts", () =>
    within({ at: "/settings/node/running" }, async (window) => {
      const { page } = window;
      const on = (name: string) => page.getByRole("switch", { name, checked: true }).waitFor();
      const off = (name: string) => page.getByRole("switch", { name, checked: false }).waitFor();
      await off("While I'm signed in");
      await page.getByRole("switch", { name: "Always on" }).click();
      await on("Always on");
      await page.getByRole("switch", { name: "Always on" }).click();
      await off("Always on");
      await on("While I'm signed in");
    }));

  test("is asked once whether the computer may sleep", () =>
    within({ scenario: "awake" }, async (window) => {
      const { page } = window;
      await page.getByText("All is well.").waitFor();
      await page.click("text=Decide…");
      await page.click("button:has-text('Let it sleep')");
      await page.waitForSelector("text=Decide…", { state: "detached" });
      await page.goto(page.url().replace(/#.*/, "#/settings/node/running"));
      await page.getByRole("switch", { name: "Keep this computer awake", checked: false }).waitFor();
    }));

  test("starts a node that they stopped", () =>
    within({ scenario: "exported" }, async (window) => {
      const { page } = window;
      await page.waitForSelector("text=Start it only if the other program or the new node has stopped permanently.");
      await page.click("button:has-text('Start node')");
      await window.advance(6_000);
      await page.waitForSelector("#not-connected-title", { state: "detached" });
    }));

  test("finds the chosen theme after a reload", () =>
    within({ at: "/settings/general" }, async (window) => {
      const { page } = window;
      await page.getByLabel("Dark").check();
      expect(await page.getAttribute("html", "data-theme")).toBe("dark");
      await page.reload();
      await page.waitForSelector("h1");
      expect(await page.getAttribute("html", "data-theme")).toBe("dark");
    }));

  test("opens the missed duties of a dip in the chart", () =>
    within({ at: "/duties" }, async (window) => {
      const { page } = window;
      const plot = page.getByRole("slider", { name: "Duties done" });
      await plot.focus();
      for (
        let step = 0;
        step < 24 && (await plot.getAttribute("aria-valuetext"))?.includes("missed") !== true;
        step += 1
      )
        await plot.press("ArrowLeft");
      await plot.getByText(/\d missed\./).waitFor();
      await plot.press("Enter");
      await page.waitForSelector(".head:has-text('Duties before slot')");
      await page.waitForSelector("[role=gridcell].missed");
      await page.click("label:has-text('All duties')");
      await page.click("button:has-text('Older duties')");
      await page.click("button:has-text('Latest duties')");
      await page.waitForSelector(".head:has-text('Duties before slot')", { state: "detached" });
      await page.goBack();
      await page.waitForSelector(".head:has-text('Duties before slot')");
    }));

  test("sees what each operator saw of a missed duty, and asks the others only about that one", () =>
    within({ at: "/duties?misses=" }, async (window) => {
      const { page } = window;
      await page.waitForSelector("[role=gridcell].missed");
      expect(await window.asked("explain_duty")).toBe(0);
      await page.click("[role=gridcell].missed >> nth=-1");
      const dialog = page.getByRole("dialog");
      await dialog.getByText("the beacon node there answered after 3.1 s").waitFor();
      await dialog.getByText("Charon does not report this").waitFor();
      expect(await window.asked("explain_duty")).toBe(1);
    }));

  test("ticks the steps against an alert, and names its cause afterwards", () =>
    within({ at: "/alerts" }, async (window) => {
      const { page } = window;
      await window.act("maya-dark");
      const steps = page.locator("article ol");
      await steps.getByRole("checkbox", { name: "Write to Maya." }).check();
      expect(await steps.locator("[aria-current=step]").innerText()).toContain("Wait until Maya is online.");
      await window.act("maya-back");
      const cause = page.getByLabel("What was it? Maya is offline");
      await cause.fill("The router restarted");
      await page.getByRole("button", { name: "Save", exact: true }).click();
      await page.getByRole("row", { name: /The router restarted/ }).waitFor();
      expect(await cause.count()).toBe(0);
    }));

  test("can finish the cause of an alert while another one ends", () =>
    within({ at: "/alerts", scenario: "troubled" }, async (window) => {
      const { page } = window;
      const cause = page.getByLabel(/^What was it\? .*Maya is offline/);
      await window.act("maya-back");
      await cause.fill("The router restarted");
      await window.act("beacon-back");
      await page.getByRole("row", { name: /^A beacon node is not working/ }).waitFor();
      expect(await cause.inputValue()).toBe("The router restarted");
      await page.getByRole("button", { name: "Save", exact: true }).click();
      await page.getByLabel("What was it? A beacon node is not working").waitFor();
    }));

  test("sees an obstacle to a drill come and go while the page stays open", () =>
    within({ at: "/drills" }, async (window) => {
      await window.unfold("Leave for a while");
      const obstacle = window.page.getByText("4 operators must be online.");
      await window.act("maya-dark");
      await window.advance(120_000);
      await obstacle.first().waitFor();
      await window.act("maya-back");
      await window.advance(120_000);
      await eventually(async () => {
        expect(await obstacle.count()).toBe(0);
      });
    }));

  test("sees current facts about the node while the page stays open", () =>
    within({ at: "/settings/privacy/disclosure" }, async (window) => {
      const fact = window.page.getByRole("switch", { name: "Unreachable operators" });
      await fact.waitFor();
      await window.act("maya-dark");
      await window.advance(120_000);
      await window.page.getByText("operator 1", { exact: true }).waitFor();
    }));

  test("decides once what the other operators see", () =>
    within({ scenario: "undisclosed" }, async (window) => {
      const { page } = window;
      await page.click("text=Decide…");
      const question = page.getByRole("dialog", { name: "Tell the others which clients you run" });
      await question.getByText("Lighthouse").waitFor();
      await question.getByRole("button", { name: "Tell them" }).click();
      await window.advance(1_000);
      await page.waitForSelector("text=Decide…", { state: "detached" });
      await page.evaluate(() => {
        location.hash = "#/settings/privacy/disclosure";
      });
      await page.getByRole("switch", { name: "Consensus client", checked: true }).waitFor();
      await page.getByRole("switch", { name: "Country", checked: false }).waitFor();
      await page.getByRole("switch", { name: "Restarts, absences and drills", checked: true }).click();
      await page.getByText("Your node takes no part").waitFor();
    }));

  test("watches a validator without its key, and stops that", () =>
    within({ at: "/compared" }, async ({ page }) => {
      const validator = page.getByRole("row", { name: "7654321" });
      await page.getByLabel("Index of the validator").fill("7654321");
      await page.getByRole("button", { name: "Watch", exact: true }).click();
      await validator.getByText("No vote is compared yet").waitFor();
      await page.getByRole("button", { name: "Stop watching validator 7654321" }).click();
      await validator.waitFor({ state: "detached" });
    }));

  test("opens another duty of the same slot", () =>
    within({ at: "/duties" }, async ({ page }) => {
      await page.click("[role=gridcell][aria-label*='and one more'] >> nth=-1");
      const dialog = page.getByRole("dialog");
      const before = await dialog.getByRole("heading", { level: 2 }).textContent();
      const other = dialog.locator("section:has-text('In the same slot') button").first();
      const wanted = await other.textContent();
      await other.click();
      expect(await dialog.getByRole("heading", { level: 2 }).textContent()).toBe(wanted);
      expect(wanted).not.toBe(before);
    }));

  test("sees a long timeline that draws only visible cells", () =>
    within({ scenario: "guild", at: "/duties" }, async (window) => {
      await window.page.waitForSelector("[role=gridcell]");
      expect(await window.page.locator("[role=gridcell]").count()).toBeLessThan(400);
    }));

  test.each(["/exit", "/manage"])("learns at %s that there is no cluster only from the node", (at) =>
    within({ scenario: "gone", at }, async (window) => {
      const none = window.page.getByText("You are in no cluster.");
      await window.page.waitForSelector("#not-connected-title");
      expect(await none.count()).toBe(0);
      await window.open({ scenario: "empty", at });
      await none.waitFor();
    }),
  );

  test("signs an exit only after a delay and the typed phrase", () =>
    within({ at: "/manage" }, async (window) => {
      const { page } = window;
      await window.tabTo(/^Exit$/);
      await page.keyboard.press("Enter");
      await page.waitForSelector("text=No validator of this cluster is exiting.");
      const begin = page.locator("button:has-text('Exit…')");
      expect(await begin.getAttribute("aria-disabled"), "none is chosen").toBe("true");
      await page.getByLabel("Validator 1284310", { exact: true }).press("Space");
      await begin.press("Enter");
      const phrase = page.getByLabel("Type “exit validator 1284310” to continue");
      const sign = page.locator("button.danger");
      await phrase.fill("exit validator 1284310");
      expect(await sign.getAttribute("aria-disabled"), "there was no time to read").toBe("true");
      await window.advance(11_000);
      await phrase.fill("exit validator 1284311");
      expect(await sign.getAttribute("aria-disabled"), "another validator").toBe("true");
      await sign.press("Enter");
      expect(await window.asked("exit"), "only asked").toBe(1);
      await phrase.fill("exit validator 1284310");
      await sign.press("Enter");
      await page.waitForSelector("dialog", { state: "detached" });
      await page.waitForSelector("text=Signed, and sent to the other operators.");
      await page.waitForSelector("li:has-text('1284310'):has-text('Exit signed by 1 of the 3 operators needed: you.')");
      expect(await page.getByLabel("Validator 1284310", { exact: true }).isDisabled()).toBe(true);
    }));

  test("signs an exit as the last operator needed", () =>
    within({ scenario: "leaving" }, async (window) => {
      const { page } = window;
      await page.click("button:has-text('See what it means')");
      const validator = page.locator("li", { hasText: "Validator 1284311" });
      await validator.getByText("2 of the 3 operators needed: Maya, Tomás.").waitFor();
      await validator.getByRole("checkbox").check();
      await page.click("button:has-text('Exit…')");
      await page.waitForSelector("dialog:has-text('Yours is the last signature needed')");
      const phrase = page.getByLabel("Type “exit validator 1284311” to continue");
      await phrase.fill("exit validator 1284311");
      await window.advance(11 * 60_000);
      await page.click("button.danger");
      await page.waitForSelector("[role=alert]:has-text('The confirmation has expired')");
      await page.click("dialog [role=alert] button");
      await phrase.fill("exit validator 1284311");
      await window.advance(11_000);
      await page.click("button.danger");
      await validator.getByText("Enough operators signed the exit.").waitFor();
      await window.advance(7 * 60_000);
      // The page shows it after its next refresh.
      await window.advance(2_000);
      await validator.getByText("The exit is on the chain.").waitFor();
    }));

  test("accepts a fee recipient as the last operator needed", () =>
    within({ scenario: "fees" }, async (window) => {
      const { page } = window;
      await page.click("button:has-text('Compare and decide')");
      const fees = page.getByRole("main");
      await fees.getByText("Proposed by Maya, Priya, 3 needed").waitFor();
      await fees.getByText("Operators with Charon (Tomás)").waitFor();
      const propose = fees.getByRole("button", { name: "Propose this fee recipient" });
      await fees.getByRole("button", { name: "Propose the same" }).click();
      expect(await propose.getAttribute("aria-disabled"), "not compared with the others").toBe("true");
      await fees.getByRole("checkbox").check();
      await propose.click();
      await fees.getByText("Enough operators agree.").waitFor();
      await fees.getByText("0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359").waitFor();
      expect(await fees.getByText("Proposed by").count()).toBe(0);
      await fees.getByLabel("New address").fill("Maya");
      await fees.getByRole("checkbox").check();
      await propose.click();
      await fees.getByRole("alert").getByText("Copy the address from the wallet").waitFor();
    }));
});
