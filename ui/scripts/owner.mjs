// @ts-check
// For tests: an owner who uses the window of a real node, in a real browser. It needs `npm run build:test`.
//
//     node scripts/owner.mjs DATA_DIR
//
// Each line of its input is a step, such as ["fill","Your name","Sam"]. It answers with one line {"result":…} or {"error":…}.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";

import { chromium } from "playwright-core";
import { preview } from "vite";

const [PAGE_PORT, BRIDGE_PORT] = [4274, 4282];
const nextTo = (/** @type {string} */ path) => fileURLToPath(new URL(path, import.meta.url));

const bridge = spawn(process.execPath, [nextTo("bridge.mjs"), process.argv[2] ?? "", String(BRIDGE_PORT)]);
await once(bridge.stdout, "data");
const server = await preview({
  root: nextTo(".."),
  build: { outDir: "dist-test" },
  preview: { port: PAGE_PORT, host: "127.0.0.1" },
  logLevel: "silent",
});
const args = ["--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-component-update"];
const browser = await chromium.launch({ executablePath: process.env["CHROMIUM"] ?? "/usr/bin/chromium", args });
const page = await browser.newPage({ viewport: { width: 1100, height: 760 }, reducedMotion: "reduce" });
page.setDefaultTimeout(60_000);

/** @type {Record<string, (name: string, text: string) => Promise<unknown>>} */
const steps = {
  open: async (path) => {
    await page.goto("about:blank");
    await page.goto(`http://127.0.0.1:${String(PAGE_PORT)}/?ws=ws://127.0.0.1:${String(BRIDGE_PORT)}#${path}`);
  },
  press: async (name) =>
    ((await page.getByRole("dialog").count()) > 0 ? page.getByRole("dialog") : page)
      .getByRole("button", { name })
      .click(),
  unfold: (title) => page.locator("summary", { hasText: title }).press("Enter"),
  fill: (label, text) => page.getByLabel(label).first().fill(text),
  tick: (label) => page.getByLabel(label).check(),
  select: (label) => page.getByLabel(label).selectOption({ index: 1 }),
  see: (text) => page.getByText(text).first().innerText(),
  read: (selector) => page.locator(selector).allTextContents(),
  picture: async (path) => void (await page.screenshot({ path })),
};

for await (const line of createInterface({ input: process.stdin })) {
  const [step = "", name = "", text = ""] = /** @type {string[]} */ (JSON.parse(line));
  try {
    console.log(JSON.stringify({ result: (await steps[step]?.(name, text)) ?? null }));
  } catch (error) {
    console.log(JSON.stringify({ error: `${String(error).slice(0, 200)}\n${await page.innerText("main")}` }));
  }
}
await Promise.all([browser.close(), server.close(), bridge.kill()]);
