import { describe, expect, test } from "vitest";

import { findings } from "./axe";
import { within } from "./window";

describe("splitting the new keys for Izar", () => {
  test("takes the owner to the offer's words, past a wrong password", () =>
    within({ at: "/split-key" }, async (window) => {
      const { page } = window;
      const press = (name: string) => page.getByRole("button", { name, exact: true }).click();
      await page.getByText("1,186 MB").waitFor();
      await press("Choose the keystores' folder…");

      await page.getByText("derives its keys from the mnemonic").waitFor();
      expect(await page.getByRole("button", { name: "Continue" }).getAttribute("aria-disabled")).toBe("true");
      await page.getByRole("checkbox").check();
      await press("Continue");
      await window.advance(1_000);
      await page.getByText("maple").waitFor();
      await press("They match");

      const password = page.getByLabel("Keystore password", { exact: true });
      await password.fill("wrong");
      await press("Split the keys");
      await page.getByText("The password is wrong").waitFor();
      expect(await password.inputValue()).toBe("");

      await password.fill("test password");
      await press("Split the keys");
      await window.advance(2_000);
      await window.advance(1_000);
      await page.getByText("harbor").waitFor();
      await page.getByText("Store each keystore offline").waitFor();
      expect(await findings(window)).toEqual([]);
    }));
});
