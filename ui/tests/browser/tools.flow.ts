import { describe, expect, test } from "vitest";

import { eventually, within } from "./window";

describe("a user who looks for a problem", () => {
  test("filters the log, and gets from a duty to its lines", () =>
    within({ at: "/logs" }, async (window) => {
      const { page } = window;
      const list = page.getByRole("group", { name: "Log" });
      await list.getByText("duty done").first().waitFor();
      await page.locator("main select").first().selectOption("error");
      await list.getByText("beacon node request failed").first().waitFor();
      expect(await list.getByText("duty done").count()).toBe(0);
      await page.getByLabel("Search", { exact: true }).fill("no such text");
      await page.waitForSelector("text=No matching log lines.");
      await page.evaluate(() => {
        location.hash = "#/logs?slot=3200400";
      });
      await list.getByText("duty=3200400/").first().waitFor();
      expect(await page.getByLabel("Slot", { exact: true }).inputValue()).toBe("3200400");
    }));

  test("pages through the log with quick clicks on one button", () =>
    within({ at: "/logs" }, async (window) => {
      const list = window.page.getByRole("group", { name: "Log" });
      const length = (): Promise<number> => list.evaluate((element) => element.scrollHeight);
      const older = window.page.getByRole("button", { name: "Show older lines" });
      await older.waitFor();
      const start = await length();
      await older.click();
      await eventually(async () => {
        expect(await length()).toBe(2 * start);
      });
      await window.clickAgain();
      await eventually(async () => {
        expect(await length()).toBe(3 * start);
      });
    }));

  test("learns what a line of the log means", () =>
    within({ at: "/logs" }, async (window) => {
      const { page } = window;
      await page.getByRole("button", { name: "connection lost. Explain this line" }).last().click();
      await page.getByRole("status").getByText("Your node will try to reconnect automatically.").waitFor();
      await page.getByRole("button", { name: "duty done. Explain this line" }).last().click();
      await page.getByRole("status").getByText("This line is meant for developers.").waitFor();
    }));

  test("reads the report before saving it, also while the node does not run", () =>
    within({ at: "/report", scenario: "gone" }, async (window) => {
      const { page } = window;
      await page.getByText("Hearth diagnostic report").waitFor();
      await page.click("label:has-text('log.txt')");
      await page.getByText("peer=3 address=/ip4/ip-1/tcp/3610").waitFor();
      await page.getByRole("button", { name: "Save…", exact: true }).click();
      await page.waitForSelector("text=Saved: /home/sam/hearth-report.zip");
    }));

  test("names a validator in place and finds it by that name", () =>
    within({ at: "/validators" }, async (window) => {
      const { page } = window;
      await page.click("[aria-label^='Rename validator'] >> nth=0");
      await page.keyboard.type("Family");
      await page.keyboard.press("Enter");
      await page.waitForSelector("th:has-text('Family')");
      await eventually(async () => {
        expect(await window.focused()).toMatch(/^Rename validator/);
      });
      await page.keyboard.press("Control+k");
      await page.keyboard.type("family");
      await page.keyboard.press("Enter");
      await page.waitForSelector("tbody tr:only-child:has-text('Family')");
    }));

  test("sorts, searches and exports 3,000 validators, with one page of them in the document", () =>
    within({ scenario: "thousands", at: "/validators" }, async ({ page }) => {
      const rows = page.locator("tbody tr");
      await page.getByText("1 to 50 of 3,000").waitFor();
      await page.getByRole("button", { name: "Index" }).click();
      await rows.first().getByText("1292999").waitFor();
      await page.getByRole("button", { name: "Success rate" }).click();
      await rows.first().getByText("99.6%").waitFor();
      expect(await rows.count()).toBe(50);
      await page.getByRole("button", { name: "Copy as CSV" }).click();
      expect((await page.evaluate(() => navigator.clipboard.readText())).split("\n")).toHaveLength(3_001);
      await page.getByLabel("Search", { exact: true }).fill("1291234");
      await page.waitForSelector("tbody tr:only-child:has-text('1291234')");
    }));

  test("reads the earnings of a day with the pointer, the keyboard and a screen reader", () =>
    within({ at: "/earnings" }, async ({ page }) => {
      const plot = page.getByRole("slider", { name: "Earnings over time" });
      await plot.hover({ position: { x: 75, y: 60 } });
      await plot.locator(".tip").getByText("23 Oct").waitFor();
      await plot.press("End");
      await plot
        .locator(".tip")
        .getByText(/^\+0\.00\d+ ETH on this day/)
        .waitFor();
      expect(await page.getByRole("table", { name: "Earnings over time" }).getByRole("row").count()).toBe(31);
    }));

  test("sees links to an explorer only after choosing one", () =>
    within({ at: "/validators" }, async (window) => {
      const { page } = window;
      await page.waitForSelector("tbody tr");
      expect(await page.locator("a[target=_blank]").count()).toBe(0);
      await page.evaluate(() => {
        location.hash = "#/settings/privacy";
      });
      await page.click("summary:has-text('Block explorer links')");
      await page.click("label:has-text('beaconcha.in')");
      await page.evaluate(() => {
        location.hash = "#/validators";
      });
      const link = page.locator("a[target=_blank]").first();
      expect(await link.getAttribute("href")).toMatch(/^https:\/\/hoodi\.beaconcha\.in\/validator\/0x/);
      expect(await link.getAttribute("aria-label")).toContain("Opens your browser");
    }));

  test("reads about a release, and lets the node install it at a good time", () =>
    within({ at: "/about", scenario: "release" }, async (window) => {
      const { page } = window;
      await page.getByText("Hearth 0.2.0 is available.").waitFor();
      await page.getByRole("row", { name: /Tomás charon v1\.2\.0 Must update first/ }).waitFor();
      await page.getByText("Stable releases").waitFor();
      await page.getByRole("switch", { name: "Get preview releases" }).click();
      await page.getByRole("switch", { name: "Get preview releases", checked: true }).waitFor();
      await page.getByRole("button", { name: "Update at a good time" }).click();
      await window.advance(1_000);
      await page.getByText("The new version is ready.").waitFor();
      await page.getByRole("button", { name: "Not now" }).click();
      await window.advance(1_000);
      await page.getByText("Hearth 0.2.0 is available.").waitFor();
    }));

  test("gets only a link to an unsigned release, and can skip it", () =>
    within({ at: "/about", scenario: "unsigned-release" }, async (window) => {
      const { page } = window;
      const link = page.getByRole("link", { name: "Release notes and downloads" });
      expect(await link.getAttribute("href")).toBe("https://git.example/owner/name/releases/tag/v0.2.0");
      expect(await page.getByRole("button", { name: /^Update (now|at)/ }).count()).toBe(0);

      await page.getByRole("button", { name: "Skip this version" }).click();
      await window.advance(1_000);
      await page.getByText("but you skipped it").waitFor();
    }));

  test("restarts the node once the package manager has installed a release", () =>
    within({ at: "/about", scenario: "installed" }, async ({ page }) => {
      await page.getByText("Hearth 0.2.0 is installed.").waitFor();
      expect(await page.innerText("main"), "it need not be installed again").not.toContain("apt install");
      await page.getByRole("button", { name: "Restart the node" }).click();
      await page.getByRole("dialog").getByText("will keep running without this node").waitFor();
    }));

  test("tries out another client, and writes down what an operator runs", () =>
    within({ at: "/diversity" }, async (window) => {
      const { page } = window;
      await page.getByText("If Lighthouse fails, 2 operators are left, and you need 3.").first().waitFor();
      await page.click("tr:has-text('Consensus client') td:nth-of-type(2) button");
      await page.getByLabel("Alternative", { exact: true }).fill("Teku");
      await page.getByRole("button", { name: "What if…" }).click();
      await page
        .getByRole("status")
        .getByText("can't tell whether a single failure could stop your validators.")
        .waitFor();
      await page.keyboard.press("Escape");
      await page.getByRole("button", { name: "unknown, Consensus client for Tomás" }).click();
      await page.getByLabel("Alternative", { exact: true }).fill("Lighthouse");
      await page.getByRole("button", { name: "Save as current" }).click();
      await page.getByRole("status").getByText("Saved on this computer.").waitFor();
      await window.advance(1_000);
      await page.keyboard.press("Escape");
      await page
        .getByRole("button", { name: "Lighthouse (shared risk, entered by you), Consensus client for Tomás" })
        .waitFor();
      await page
        .getByText("If Lighthouse follows the wrong chain, 3 of you will attest to that chain")
        .first()
        .waitFor();
    }));

  test("copies a question for an operator, and replays duties without one", () =>
    within({ at: "/diversity" }, async (window) => {
      const { page } = window;
      await page.getByRole("button", { name: "Ask Tomás" }).click();
      await page.getByText("Message for Tomás copied.").waitFor();
      expect(await page.evaluate(() => navigator.clipboard.readText())).toContain("Hi Tomás, which consensus client");
      await page.getByRole("link", { name: "Drills" }).click();
      await page.click("label:has-text('Priya')");
      await page
        .getByRole("status")
        .getByText(/ duties /)
        .waitFor();
    }));
});
