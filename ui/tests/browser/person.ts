import type { Locator } from "playwright-core";

import type { Window } from "./window";

/** People who do not type for a living write about 40 words a minute. A word counts as five characters. */
const KEY_MS = 60_000 / (40 * 5);
/** Adults read plain English at about 240 words a minute (Brysbaert, 2019). A new topic takes a little longer. */
const WORD_MS = 60_000 / 230;
/** Time to move the pointer to a button and press it. */
const CLICK_MS = 1_000;
/** Time to press Tab again. Another key takes twice as long. */
const TAB_MS = KEY_MS / 2;
/** More presses of Tab than any page needs from its title to a control. */
const MAX_TABS = 80;

/**
 * Person who sees the window for the first time. They read everything before they act, and type with their own hands.
 * Their time passes on the window's clock.
 */
export class Person {
  /** Titles of the pages and dialogs that they saw. */
  readonly screens = new Set<string>();
  /** Texts that they have read. Reading them again takes no time. */
  readonly texts = new Set<string>();
  /** Whether they use no mouse. */
  onlyKeyboard = false;
  #spentMs = 0;

  constructor(readonly window: Window) {}

  get minutes(): number {
    return this.#spentMs / 60_000;
  }

  /** Waits for a page, and reads it. */
  async sees(title: string): Promise<void> {
    await this.window.page.getByRole("heading", { level: 1, name: title, exact: true }).waitFor();
    await this.#read();
  }

  /** Presses a button, or follows a link. */
  async presses(target: Locator): Promise<void> {
    await this.#goesTo(target);
    if (!this.onlyKeyboard) return;
    const isLink = await target.evaluate((element) => element instanceof HTMLAnchorElement);
    await this.window.page.keyboard.press(isLink ? "Enter" : "Space");
    await this.#spend(KEY_MS);
  }

  async types(field: Locator, text: string): Promise<void> {
    await this.#goesTo(field);
    await this.window.page.keyboard.type(text);
    await this.#spend(text.length * KEY_MS);
  }

  /** Pastes a copied text, with two keys. */
  async pastes(field: Locator, text: string): Promise<void> {
    await this.#goesTo(field);
    await this.window.page.keyboard.insertText(text);
    await this.#spend(2 * KEY_MS);
  }

  /** Clicks on a control, or moves the focus to it with the Tab key. */
  async #goesTo(target: Locator): Promise<void> {
    await target.and(this.window.page.locator(":not([aria-disabled=true])")).waitFor();
    await this.#read();
    if (!this.onlyKeyboard) {
      await this.#spend(CLICK_MS);
      await target.click();
      return;
    }
    const hasFocus = (): Promise<boolean> => target.evaluate((element) => element === document.activeElement);
    for (let tabs = 0; !(await hasFocus()); tabs += 1) {
      if (tabs === MAX_TABS) throw new Error(`Tab never reached ${target}`);
      await this.window.page.keyboard.press("Tab");
      await this.#spend(TAB_MS);
    }
  }

  /** Reads all visible text that is new. */
  async #read(): Promise<void> {
    const { title, texts } = await this.window.page.evaluate(visibleText);
    this.screens.add(title);
    const unread = [...new Set(texts)].filter((text) => !this.texts.has(text));
    for (const text of unread) this.texts.add(text);
    await this.#spend(
      unread
        .join(" ")
        .split(/\s+/)
        .filter((word) => /[\p{L}\p{N}]/u.test(word)).length * WORD_MS,
    );
  }

  async #spend(ms: number): Promise<void> {
    this.#spentMs += ms;
    await this.window.advance(Math.ceil(ms));
  }
}

/** Runs in the page: its visible texts, and the title of the open dialog or of the page. */
function visibleText(): { title: string; texts: string[] } {
  const texts: string[] = [];
  const nodes = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (nodes.nextNode() !== null) {
    const around = nodes.currentNode.parentElement;
    const text = nodes.currentNode.nodeValue?.trim() ?? "";
    // Screen readers have texts of their own, and closed details are not read.
    const isHidden = around?.closest(".aside, details:not([open]) > :not(summary)") !== null;
    if (text !== "" && !isHidden && around?.checkVisibility() === true) texts.push(text);
  }
  const heading = document.querySelector("dialog h2") ?? document.querySelector("h1");
  return { title: heading?.textContent.trim() ?? "", texts };
}
