// The steps that take keys out of an old validator client, which clusters and SSV Network share.

import { expect } from "vitest";

import { press } from "./setup";
import { eventually, type Window } from "./window";

export const PASSPHRASE = "amber bridge over quiet water";

/** Fills in the first page of the removal dialog. With a server, the folder comes from the file dialog. */
export async function saveCopy({ page }: Window, place: string | null = "/media/stick"): Promise<void> {
  await page.getByLabel("Passphrase for the copy", { exact: true }).fill(PASSPHRASE);
  await page.getByLabel("Repeat the passphrase", { exact: true }).fill(PASSPHRASE);
  if (place !== null) await page.getByRole("textbox", { name: "Where to save the copy" }).fill(place);
  await press(page, "Save the copy");
}

/** Lets time pass until the page has this text. */
export function see(window: Window, text: string): Promise<void> {
  return eventually(async () => {
    await window.advance(1_000);
    expect(await window.page.innerText("body")).toContain(text);
  });
}

/** Waits until the keys are deleted, and says that the old client has been stopped. */
export async function stopClient(window: Window): Promise<void> {
  await see(window, "Now stop the old client");
  await press(window.page, "I've stopped it");
}

export async function stateThatClientIsGone({ page }: Window): Promise<void> {
  await page.getByText("The old client no longer exists", { exact: true }).click();
  const next = page.getByRole("button", { name: "Continue without the old client" });
  expect(await next.getAttribute("aria-disabled"), "the statement isn't ticked").toBe("true");
  await page.getByLabel("nothing can start it again").check();
  await next.click();
}
