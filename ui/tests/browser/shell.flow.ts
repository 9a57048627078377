import { describe, expect, test } from "vitest";

import { within, type Window } from "./window";

describe("a user of the window", () => {
  const state = (window: Window): Promise<string> => window.page.innerText("header .state");

  test("sees an operator go offline and return", () =>
    within({}, async (window) => {
      expect(await state(window)).toContain("4 of 4 operators online");
      await window.act("maya-dark");
      await window.page.waitForSelector("header .state:has-text('3 of 4 operators online, none to spare')");
      expect(await window.page.getAttribute("a[aria-label$=alert]", "aria-label")).toBe("1 alert");
      const banner = window.page.getByRole("region", { name: "Status", exact: true });
      expect(await banner.innerText()).toMatch(
        /Maya has been offline for 1 minute.\s+Still signing, but with no operators to spare./,
      );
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

  test("finds pages and settings by the words that stakers use", () =>
    within({}, async ({ page }) => {
      await page.keyboard.press("Control+k");
      for (const [typed, expected] of [
        ["MEV", "Go to Settings, Blocks"],
        ["builder", "Go to Settings, Blocks"],
        ["server", "Connect to my server"],
        ["IP address", "Go to Settings, Privacy"],
        ["grafana", "Go to Settings, Metrics"],
      ] as const) {
        await page.getByLabel("Search commands and pages").fill(typed);
        expect(await page.getByRole("option").allInnerTexts(), typed).toContain(expected);
      }
    }));

  test("can double-click where one click is enough", () =>
    within({ scenario: "lobby-guest", at: "/forming" }, async (window) => {
      const { page } = window;
      await page.getByRole("button", { name: "I'm ready", exact: true }).dblclick();
      await page.getByRole("button", { name: "I'm not ready" }).waitFor();
      await window.open({ at: "/settings/node" });
      await page.getByRole("button", { name: "Stop node…" }).dblclick();
      await page.waitForSelector("dialog input[type=checkbox]");
      await window.open({ scenario: "release", at: "/about" });
      const previews = page.getByRole("switch", { name: "Get preview releases" });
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

  test("finds the chosen theme after a reload", () =>
    within({ at: "/settings/general" }, async (window) => {
      const { page } = window;
      await page.getByLabel("Dark").check();
      expect(await page.getAttribute("html", "data-theme")).toBe("dark");
      await page.reload();
      await page.waitForSelector("h1");
      expect(await page.getAttribute("html", "data-theme")).toBe("dark");
    }));
});
