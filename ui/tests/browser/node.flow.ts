import { describe, expect, test } from "vitest";

import { eventually, within } from "./window";

describe("the owner of a node", () => {
  test("can stop the node only after ticking every statement", () =>
    within({ at: "/settings/node" }, async (window) => {
      const { page } = window;
      await page.click("text=Stop node…");
      await page.locator("dialog").getByText("It's a good time to restart, from now until").waitFor();
      const confirm = page.locator("dialog button.danger");
      // A disabled button stays in the tab order, so that its reason can be found. Pressing it does nothing.
      await confirm.press("Enter");
      expect(await page.locator("dialog [role=status]").count()).toBe(0);
      for (const box of await page.locator("dialog input[type=checkbox]").all()) await box.check();
      await confirm.click();
      await page.waitForSelector("dialog :text('Finishing a duty first')");
    }));

  test("restarts the node in turn with the others, or at once", () =>
    within({ at: "/settings/node" }, async (window) => {
      const { page } = window;
      await page.getByRole("button", { name: "Restart…" }).click();
      const dialog = page.locator("dialog");
      await dialog.getByText("will keep running without this node").waitFor();
      await dialog.getByRole("button", { name: "Restart at a good time" }).click();
      await dialog.getByText("1 of 3 operators have agreed so far.").waitFor();
      await dialog.getByRole("button", { name: "Restart now" }).click();
      await dialog.getByText("The node is restarting.").waitFor();
    }));

  test("sees failed checks and runs them again", () =>
    within({ scenario: "unfit", at: "/settings/checks" }, async (window) => {
      const { page } = window;
      await page.waitForSelector("text=2 problems could stop your node from working.");
      await page.waitForSelector("li:has-text('240 ms ahead'):has-text('Problem')");
      await page.click("text=Check again");
      await page.waitForSelector("text=2 problems could stop your node from working.");
    }));

  test("learns what to do about a cluster that does not run", () =>
    within({ at: "/clusters", scenario: "several" }, async ({ page }) => {
      await page
        .getByRole("listitem")
        .filter({ hasText: "office-old" })
        .getByRole("link", { name: "See what to do" })
        .click();
      await page.getByText("If the cluster still isn't running 10 minutes later, restart your node.").waitFor();
    }));

  test("updates or restarts a node of an older version, and then sees it again", () =>
    within({ scenario: "older-node" }, async (window) => {
      const { page } = window;
      await page.getByText("is older than this app.").waitFor();
      await page.getByText("hearth validator exit").waitFor();

      await page.click("button:has-text('Check for updates')");
      await page.getByText("Checking for updates…").waitFor();
      await window.advance(5_000);
      await page.click("button:has-text('Update now')");

      await page.click("button:has-text('Restart the node…')");
      await page.click("dialog button:has-text('Restart at a good time')");
      await page.locator("dialog").getByText("Don't restart").waitFor();

      await window.act("lose");
      await window.act("return");
      await page.getByText("All is well.").first().waitFor();
      await page.getByRole("dialog").waitFor({ state: "detached" });
    }));

  test("follows the update of an older node while it waits for its turn", () =>
    within({ scenario: "older-node" }, async (window) => {
      const { page } = window;
      await page.click("button:has-text('Check for updates')");
      await page.getByText("Checking for updates…").waitFor();
      await window.advance(5_000);
      await page.click("button:has-text('Update at a good time')");
      await page.getByRole("button", { name: "Not now" }).waitFor();

      const before = await window.asked("update");
      await window.advance(60_000);
      await eventually(async () => {
        expect(await window.asked("update")).toBeGreaterThan(before);
      });
    }));

  test("starts a node that they stopped", () =>
    within({ scenario: "exported" }, async (window) => {
      const { page } = window;
      await page.waitForSelector(
        "text=Only start it if the other client or the new node has been stopped permanently.",
      );
      await page.click("button:has-text('Start node')");
      await window.advance(6_000);
      await page.waitForSelector("#not-connected-title", { state: "detached" });
    }));

  test("sees current facts about the node while the page stays open", () =>
    within({ at: "/settings/privacy/disclosure" }, async (window) => {
      const fact = window.page.getByRole("switch", { name: "Unreachable operators" });
      await fact.waitFor();
      await window.act("maya-dark");
      await window.advance(120_000);
      await window.page.getByText("operator 1", { exact: true }).waitFor();
    }));
});

describe("a restart with no operator to spare", () => {
  test("gets a warning instead of advice on a good time", () =>
    within({ scenario: "dark", at: "/settings/node" }, async ({ page }) => {
      await page.getByRole("button", { name: "Restart…" }).click();
      await page.getByRole("dialog").getByRole("status").getByText("can't sign until this node is back").waitFor();
      expect(await page.innerText("body")).not.toContain("good time to restart");
    }));
});
