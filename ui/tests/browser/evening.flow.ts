import { describe, expect, test } from "vitest";

import { Person } from "./person";
import { within } from "./window";

const INVITATION = `hearth://join/1/${"aB3_".repeat(100)}`;
const MAX_SCREENS = 9;
const MAX_MINUTES = 10;

/** Prepares the computer, which has a beacon node, and follows the link to the next page. */
async function prepareComputer(person: Person): Promise<void> {
  const { page } = person.window;
  const press = (name: string): Promise<void> => person.presses(page.getByRole("button", { name, exact: true }));
  await press("Set up this node");
  await person.sees("How it works");
  await press("Next");
  await person.sees("Your beacon node");
  await press("Use it: http://127.0.0.1:5052");
  await press("Next");
  await person.sees("Checks");
  await press("Next");
  await person.sees("Keep it running");
  await person.presses(page.getByRole("switch", { name: "Always on" }));
  await press("Next");
  await person.sees("Your name");
  await person.types(page.getByLabel("Name", { exact: true }), "Maya");
  await press("Next");
  await person.sees("Almost done");
  await person.presses(page.getByRole("main").getByRole("link", { name: "Join a cluster" }));
}

/** Takes the seat of an invitation. */
async function takeSeat(person: Person, typesName: boolean): Promise<void> {
  const { page } = person.window;
  await person.sees("Join a cluster");
  await person.pastes(page.getByLabel("Link", { exact: true }), INVITATION);
  const name = page.getByLabel("Your name", { exact: true });
  if (typesName) await person.types(name, "Maya");
  expect(await name.inputValue()).toBe("Maya");
  await person.presses(page.getByRole("checkbox"));
  await person.presses(page.getByRole("button", { name: "Take this seat" }));
  await page.getByRole("heading", { name: "Maya (you)" }).waitFor();
  await person.sees("Sunday hearth");
}

/** Reports what it took, and compares it with the limits. */
function expectShortWay({ screens, minutes, texts }: Person): void {
  const found = `${screens.size} screens in ${minutes.toFixed(1)} minutes: ${[...screens].join(", ")}`;
  console.info(found);
  expect(screens.size, found).toBeLessThanOrEqual(MAX_SCREENS);
  expect(minutes, found).toBeLessThanOrEqual(MAX_MINUTES);
  expect(
    [...texts].filter((text) => /\bterminal\b|\bhearth [a-z]/.test(text)),
    "no step needs a terminal",
  ).toEqual([]);
}

describe(`a newcomer takes a seat within ${MAX_SCREENS} screens and ${MAX_MINUTES} minutes`, () => {
  const firstStart = (work: (person: Person) => Promise<void>): Promise<void> =>
    within({ scenario: "new" }, async (window) => {
      const person = new Person(window);
      await person.sees("Welcome to Hearth");
      await work(person);
      expectShortWay(person);
    });

  test("with nothing but the invitation", () =>
    firstStart(async (person) => {
      await person.presses(person.window.page.getByRole("button", { name: "Join a cluster" }));
      await takeSeat(person, true);
    }));

  test("after the whole setup of the computer, without a mouse", () =>
    firstStart(async (person) => {
      person.onlyKeyboard = true;
      await prepareComputer(person);
      await takeSeat(person, false);
    }));
});
