/** Currency in which a network stakes. */
type Currency = {
  name: string;
  /** Gwei on the chain for one of it. */
  gwei: bigint;
};

const ETH: Currency = { name: "ETH", gwei: 1_000_000_000n };
/** Source: docs.gnosischain.com, "Staking amount 32 mGNO (equivalent to 1 GNO)". */
const GNO: Currency = { name: "GNO", gwei: 32_000_000_000n };
const CURRENCIES = new Map([
  ["gnosis", GNO],
  ["chiado", GNO],
]);

/** Enough decimals for a single Gwei of each currency. */
const DECIMALS = 14;

/** Exact amount in the currency of a network, from Gwei on its chain. */
export function amountIn(network: string, gwei: string): string {
  const { name, gwei: one } = CURRENCIES.get(network) ?? ETH;
  const amount = BigInt(gwei);
  const rest = ((amount % one) * 10n ** BigInt(DECIMALS)) / one;
  const decimals = rest.toString().padStart(DECIMALS, "0").replace(/0+$/, "");
  return `${amount / one}${decimals === "" ? "" : `.${decimals}`} ${name}`;
}

/** Name of the currency in which a network stakes. */
export function unitOf(network: string): string {
  return (CURRENCIES.get(network) ?? ETH).name;
}

/**
 * Gwei on the chain for a typed amount in the currency of a network; `null` if it is not a positive number. A comma is a decimal separator,
 * as in most of Europe, so show the result before it is used: "1,000" can also mean a thousand.
 */
export function gweiIn(network: string, typed: string): string | null {
  const [, whole = "", decimals = ""] = /^(\d{1,4})(?:[.,](\d{1,9}))?$/.exec(typed.trim()) ?? [];
  if (whole === "") return null;
  const { gwei: one } = CURRENCIES.get(network) ?? ETH;
  const gwei = BigInt(whole) * one + (BigInt(decimals.padEnd(9, "0")) * one) / 1_000_000_000n;
  return gwei === 0n ? null : gwei.toString();
}

/** Stake of a validator: the smallest one, and the largest that counts if it compounds. */
export function stakesIn(network: string): { least: string; most: string } {
  return { least: amountIn(network, "32000000000"), most: amountIn(network, "2048000000000") };
}
