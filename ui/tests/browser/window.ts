import { chromium, type Browser, type Page } from "playwright-core";
import { afterAll, expect, vi } from "vitest";

import type {} from "../../src/backend/fake/start";
import type { CommandName } from "../../src/backend/backend";
import type { Act } from "../../src/backend/fake/scenarios";
import { PORT } from "./serve";

export type View = { width: number; height: number };
export const DEFAULT: View = { width: 1080, height: 720 };
export const SMALLEST: View = { width: 760, height: 560 };

const FLAGS = [
  "--no-sandbox",
  "--disable-gpu",
  "--disable-quic",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
];

const browsers: Browser[] = [];

/** Starts a browser that ends after the last test. */
export async function launch(): Promise<Browser> {
  const browser = await chromium.launch({
    executablePath: process.env["CHROMIUM"] ?? "/usr/bin/chromium",
    args: FLAGS,
  });
  browsers.push(browser);
  return browser;
}

afterAll(() => Promise.all(browsers.map((browser) => browser.close())));

/** Kinds of messages on the console that no screen may cause. */
export const FAULTS = ["error", "warning"];

/** Time in which everything happens that a test waits for, also on a busy machine. */
const TIMEOUT_MS = Number(process.env["TIMEOUT_MS"] ?? 60_000);

/** Waits until an assertion holds. `expect.poll` cannot be used, because several tests run at the same time. */
export function eventually(assert: () => Promise<void>): Promise<void> {
  return vi.waitFor(assert, { timeout: TIMEOUT_MS });
}

export type Options = {
  scenario?: string;
  /** The part of the address after `#`. */
  at?: string;
  theme?: "light" | "dark";
  view?: View;
  /** Without animations by default, because drawing them takes time. */
  motion?: "reduce" | "no-preference";
  forcedColors?: "active" | "none";
};

/** Windows without a test. */
const idle: Window[] = [];

/** Opens a window, and fails if there was an error, a policy violation or a request to another host. */
export async function within(options: Options, work: (window: Window) => Promise<void>): Promise<void> {
  const window = idle.pop() ?? (await Window.launch());
  try {
    await window.open(options);
    await work(window);
    await window.expectNoFaults();
  } catch (problem) {
    // The next test gets a new window.
    await window.page.context().browser()?.close();
    throw problem;
  }
  idle.push(window);
}

/**
 * Window on a fake node with a controlled clock. Each has its own browser, and so its own clipboard.
 *
 * Many tests use it in turn. All share one document, because loading it takes longer than most tests.
 */
export class Window {
  /** Errors of the console and the page, policy violations, and requests to other hosts. */
  readonly #faults: string[] = [];

  private constructor(readonly page: Page) {
    page.setDefaultTimeout(TIMEOUT_MS);
    page.on("console", (message) => {
      if (FAULTS.includes(message.type())) this.#faults.push(`console: ${message.text()}`);
    });
    page.on("pageerror", (error) => this.#faults.push(`page: ${error.message}`));
    page.on("request", (request) => {
      const { protocol, host } = new URL(request.url());
      if (protocol.startsWith("http") && host !== `127.0.0.1:${PORT}`) this.#faults.push(`request: ${request.url()}`);
    });
  }

  static async launch(): Promise<Window> {
    const browser = await launch();
    const context = await browser.newContext({
      timezoneId: "Europe/Lisbon",
      locale: "en-GB",
      permissions: ["clipboard-read", "clipboard-write"],
    });
    await context.addInitScript(() => {
      document.addEventListener("securitypolicyviolation", (event) => {
        console.error(`policy: ${event.violatedDirective} ${event.blockedURI}`);
      });
    });
    return new Window(await context.newPage());
  }

  async open({ scenario = "calm", at = "/", theme, view, motion, forcedColors }: Options): Promise<void> {
    const { page } = this;
    // Away from the controls, which change under the pointer.
    await page.mouse.move(0, 0);
    await page.setViewportSize(view ?? DEFAULT);
    await page.emulateMedia({
      colorScheme: theme ?? "light",
      reducedMotion: motion ?? "reduce",
      forcedColors: forcedColors ?? "none",
    });
    const address = `/?fake=${scenario}&clock=held#${at}`;
    const reopened = await page.evaluate(async (to) => {
      await window.reopenHearth?.(to);
      return window.reopenHearth !== undefined;
    }, address);
    if (!reopened) await page.goto(`http://127.0.0.1:${PORT}${address}`);
    // `waitForSelector` returns a handle, which would keep each screen in the memory of the shared document.
    const heading = page.locator("h1").first();
    await heading.waitFor().catch((cause: unknown) => {
      throw new Error(`no screen appeared: ${this.#faults.join("\n")}`, { cause });
    });
    await page.evaluate(() => document.fonts.ready);
  }

  act(act: Act): Promise<void> {
    return this.page.evaluate((what) => window.hearthFake?.act(what), act);
  }

  advance(ms: number): Promise<void> {
    return this.page.evaluate((time) => window.hearthFake?.advance(time), ms);
  }

  /** Second click of a double click, where the pointer is. The page can change between the two. */
  async clickAgain(): Promise<void> {
    await this.page.mouse.down({ clickCount: 2 });
    await this.page.mouse.up({ clickCount: 2 });
  }

  /** Opens a folded part of the screen by keyboard. */
  unfold(title: string): Promise<void> {
    return this.page.locator("details:not([open]) > summary", { hasText: title }).press("Enter");
  }

  /** Number of calls of a command. */
  asked(command: CommandName): Promise<number> {
    return this.page.evaluate((what) => window.hearthFake?.asked(what) ?? 0, command);
  }

  drop(): Promise<void> {
    return this.page.evaluate(() => window.hearthFake?.drop());
  }

  /** Accessible name of the focused element. */
  focused(): Promise<string> {
    return this.page.evaluate(() => {
      const found = document.activeElement;
      return found?.getAttribute("aria-label") ?? found?.textContent.trim() ?? "";
    });
  }

  /** Presses Tab until the name of the focused element matches. */
  async tabTo(name: RegExp): Promise<void> {
    const seen: string[] = [];
    for (let presses = 0; presses < 80; presses += 1) {
      await this.page.keyboard.press("Tab");
      const focused = await this.focused();
      if (name.test(focused)) return;
      seen.push(focused);
    }
    throw new Error(`Tab never reached ${name}: ${seen.join(" | ")}`);
  }

  async expectNoFaults(): Promise<void> {
    // Messages of the page arrive in their order, so this answer follows all faults.
    await this.page.evaluate(() => null);
    expect(this.#faults).toEqual([]);
  }
}
