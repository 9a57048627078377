// @ts-check
// For tests: a wallet in a real browser, which clicks through Hearth's one-time page.
//
//     node scripts/wallet.mjs URL --chain ID --account ADDRESS [--switches]
//
// The wallet has no key. It prints each call, transaction and typed data as one line {"method":…,"params":…}, and reads
// the answer as one line {"result":…} or {"error":{"code":…}}. Its last line is {"page":"the page's status"}.
// With --switches, it accepts a request to switch the chain.
import { createInterface } from "node:readline";
import { parseArgs } from "node:util";

import { chromium } from "playwright-core";

/** @typedef {{ method: string, params?: unknown[] }} WalletRequest */
/** @typedef {{ result?: unknown, error?: { code: number, message?: string } }} Answer */
/**
 * @typedef {object} Wallet
 * @property {bigint} chain
 * @property {string} account
 * @property {boolean} [switches]
 * @property {Answer} [lacksChain] Its answer to a request to switch the chain.
 * @property {(Answer | Promise<Answer>)[]} [counts] Its counts of the account's transactions, in order. Then 0.
 * @property {(request: WalletRequest) => Promise<Answer>} answer
 */

/**
 * Announces a wallet to all later documents of a page (EIP-6963).
 * @param {import("playwright-core").Page} page
 * @param {Wallet} wallet
 */
export async function install(page, wallet) {
  let { chain } = wallet;
  await page.exposeFunction("askTestWallet", async (/** @type {WalletRequest} */ { method, params = [] }) => {
    switch (method) {
      case "eth_chainId":
        return { result: `0x${chain.toString(16)}` };
      case "eth_accounts":
      case "eth_requestAccounts":
        return { result: [wallet.account] };
      case "wallet_switchEthereumChain":
        if (wallet.lacksChain !== undefined) return wallet.lacksChain;
        // Some wallets report success and stay on their chain.
        if (wallet.switches === true) chain = BigInt(/** @type {{ chainId: string }} */ (params[0]).chainId);
        return { result: null };
      case "eth_getTransactionCount":
        return wallet.counts?.shift() ?? { result: "0x0" };
      case "eth_call":
      case "eth_sendTransaction":
      case "eth_signTypedData_v4":
        return wallet.answer({ method, params });
      default:
        return { error: { code: 4200, message: `unsupported: ${method}` } };
    }
  });
  await page.addInitScript(() => {
    const request = async (/** @type {WalletRequest} */ asked) => {
      /** @type {Answer} */
      const { result, error } = await Reflect.get(window, "askTestWallet")(asked);
      // Like Enkrypt, it rejects with a plain object.
      if (error !== undefined) throw /** @type {unknown} */ (error);
      return result;
    };
    const info = {
      uuid: "350670db-19fa-4704-a166-e52e178b59d2",
      name: "Test Wallet",
      icon: "data:,",
      rdns: "example.wallet",
    };
    const announce = () =>
      window.dispatchEvent(new CustomEvent("eip6963:announceProvider", { detail: { info, provider: { request } } }));
    window.addEventListener("eip6963:requestProvider", announce);
    announce();
  });
}

/**
 * Clicks the wallet's button, if the page offers it. Returns the status once the page no longer waits for the wallet.
 * @param {import("playwright-core").Page} page
 */
export async function clickThrough(page) {
  await page.waitForSelector("#status[data-state]");
  const button = page.getByRole("button", { name: "Test Wallet" });
  if (await button.isVisible()) await button.click();
  // The page itself has ten minutes.
  return page
    .locator("#status:not([data-state=ready], [data-state=connecting], [data-state=confirm])")
    .innerText({ timeout: 600_000 });
}

async function main() {
  const { positionals, values } = parseArgs({
    allowPositionals: true,
    options: { chain: { type: "string" }, account: { type: "string" }, switches: { type: "boolean", default: false } },
  });
  const [url] = positionals;
  const { chain, account, switches } = values;
  if (url === undefined || chain === undefined || account === undefined) {
    console.error("node scripts/wallet.mjs URL --chain ID --account ADDRESS [--switches]");
    process.exit(2);
  }
  const input = createInterface({ input: process.stdin });
  const lines = input[Symbol.asyncIterator]();
  const answer = async (/** @type {WalletRequest} */ request) => {
    console.log(JSON.stringify(request));
    const line = await lines.next();
    return line.done === true ? { error: { code: 4900, message: "no answer" } } : JSON.parse(line.value);
  };
  const args = ["--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-component-update"];
  const browser = await chromium.launch({ executablePath: process.env["CHROMIUM"] ?? "/usr/bin/chromium", args });
  try {
    const page = await browser.newPage();
    page.setDefaultTimeout(120_000);
    await install(page, { chain: BigInt(chain), account, switches, answer });
    await page.goto(url);
    console.log(JSON.stringify({ page: await clickThrough(page) }));
  } finally {
    await browser.close();
    input.close();
    process.stdin.destroy();
  }
}

if (import.meta.main) await main();
