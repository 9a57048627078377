import { describe, expect, test } from "vitest";

import { eventually, within } from "./window";

describe("an operator in the settings", () => {
  test("sees their beacon nodes as soon as the node is back, and adds one to them", () =>
    within({ at: "/settings/node" }, async (window) => {
      const { page } = window;
      const nodes = page.getByRole("region", { name: "Your beacon nodes" });
      await window.act("lose");
      await page.click("main >> text=Alerts");
      await page.click("main >> text=Node");
      await window.unfold("Your beacon nodes");
      await nodes.getByText("The status is unknown until the node responds.").waitFor();
      await window.act("return");
      await nodes.getByText("primary").waitFor();
      await page.getByLabel("Beacon node address").fill("http://nas.local:5052");
      await page.getByRole("button", { name: "Add", exact: true }).click();
      await nodes.getByText("http://127.0.0.1:5052").waitFor();
      await nodes.getByText("http://nas.local:5052").waitFor();
    }));

  test("isn't told that a saved value is in use if the command line overrides it", () =>
    within({ at: "/settings/privacy", scenario: "with-options" }, async (window) => {
      for (const name of ["Hosts that this node contacts", "Obol's API"]) {
        const card = window.page.getByRole("region", { name });
        await card.getByText("Set on the command line").waitFor();
        expect(await card.locator("summary").first().innerText()).not.toMatch(/ntp|Off/);
        await window.unfold(name);
        await card.getByText("something other than the saved values").waitFor();
      }
    }));

  test("isn't asked for an execution client that the command line sets", () =>
    within({ at: "/settings/node", scenario: "with-options" }, async (window) => {
      const card = window.page.getByRole("region", { name: "Execution client" });
      await card.getByText("Set on the command line").waitFor();
      await window.unfold("Execution client");
      expect(await card.innerText()).not.toContain("Without an execution client");
    }));

  test("sets the address of another operator", () =>
    within({ at: "/addresses" }, async (window) => {
      const addresses = window.page.getByRole("main");
      const maya = addresses.getByLabel("Address for Maya");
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
      await page.waitForSelector("text=Restart the node to apply the new settings");
    }));

  test("uses the relays of Obol after one click", () =>
    within({ at: "/settings/node/reach" }, async ({ page }) => {
      const relays = page.getByLabel("Relays", { exact: true });
      const use = page.locator('button:has-text("Use Obol\'s relays")');
      await use.waitFor();
      expect(await relays.inputValue()).toBe("");
      expect(await page.innerText("main")).toContain("can't read their messages");
      await use.click();
      await use.waitFor({ state: "detached" });
      expect(await relays.inputValue()).toContain("https://2.relay.obol.dev");
      expect(await page.innerText("main")).toContain("can't read their messages");
    }));

  test("sees that a choice was not stored, and repeats it", () =>
    within({ at: "/settings/alerts" }, async (window) => {
      const { page } = window;
      await page.getByRole("button", { name: "Send a test alert" }).click();
      await page.getByRole("button", { name: "It arrived" }).click();
      const least = page.getByLabel("Minimum severity for ntfy https://ntfy.sh/…");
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

  test("sets listen addresses and metrics, and turns metrics off", () =>
    within({ at: "/settings/advanced" }, async (window) => {
      const address = window.page.getByLabel("Address", { exact: true });
      await address.fill("localhost");
      await window.page.getByLabel("Save (Address)").click();
      await window.page.waitForSelector("text=Your input wasn't accepted.");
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
      await window.advance(1_000);
      await page.waitForSelector("text=Decide…", { state: "detached" });
      await page.goto(page.url().replace(/#.*/, "#/settings/node/running"));
      await page.getByRole("switch", { name: "Keep this computer awake", checked: false }).waitFor();
    }));

  test("decides once what the other operators see", () =>
    within({ scenario: "undisclosed" }, async (window) => {
      const { page } = window;
      await page.click("text=Decide…");
      const question = page.getByRole("dialog", {
        name: "Share your clients and node health with the other operators",
      });
      await question.getByText("Lighthouse").waitFor();
      await question.getByRole("button", { name: "Share" }).click();
      await window.advance(1_000);
      await page.waitForSelector("text=Decide…", { state: "detached" });
      await page.evaluate(() => {
        location.hash = "#/settings/privacy/disclosure";
      });
      await page.getByRole("switch", { name: "Consensus client", checked: true }).waitFor();
      await page.getByRole("switch", { name: "Country", checked: false }).waitFor();
      await page.getByRole("switch", { name: "Restarts, downtime and drills", checked: true }).click();
      await page.getByText("your node doesn't coordinate with the others").waitFor();
    }));
});
