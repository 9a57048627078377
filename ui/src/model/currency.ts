import { ETHER, PUBLIC_NETWORKS, type Coin } from "$api";

/** The currency in which a network stakes. */
function coinOf(network: string): Coin {
  return PUBLIC_NETWORKS.find(({ name }) => name === network)?.coin ?? ETHER;
}

export function holdsRealMoney(network: string): boolean {
  return PUBLIC_NETWORKS.some(({ name, test }) => name === network && !test);
}

/** Enough decimals for a single Gwei of each currency. */
const DECIMALS = 14;

/** Formats beacon chain Gwei as an exact amount in the network's currency, such as "32 ETH". */
export function amountIn(network: string, gwei: string): string {
  const coin = coinOf(network);
  const gweiPerUnit = BigInt(coin.gwei);
  const amount = BigInt(gwei);
  const rest = ((amount % gweiPerUnit) * 10n ** BigInt(DECIMALS)) / gweiPerUnit;
  const decimals = rest.toString().padStart(DECIMALS, "0").replace(/0+$/, "");
  return `${amount / gweiPerUnit}${decimals === "" ? "" : `.${decimals}`} ${coin.symbol}`;
}

/** Name of the currency in which a network stakes. */
export function unitOf(network: string): string {
  return coinOf(network).symbol;
}

/**
 * Parses an amount that the user typed in the network's currency into beacon chain Gwei. Returns `null` unless it's a
 * positive number.
 *
 * A comma is read as a decimal separator, as in most of Europe. Someone could also mean a thousand by "1,000", so
 * callers must show the parsed amount before using it.
 */
export function gweiIn(network: string, typed: string): string | null {
  const [, whole = "", decimals = ""] = /^(\d{1,4})(?:[.,](\d{1,9}))?$/.exec(typed.trim()) ?? [];
  if (whole === "") return null;
  const gweiPerUnit = BigInt(coinOf(network).gwei);
  const gwei = BigInt(whole) * gweiPerUnit + (BigInt(decimals.padEnd(9, "0")) * gweiPerUnit) / 1_000_000_000n;
  return gwei === 0n ? null : gwei.toString();
}

/** Formats a validator's minimum stake, and the maximum effective balance of a compounding validator. */
export function stakesIn(network: string): { least: string; most: string } {
  return { least: amountIn(network, "32000000000"), most: amountIn(network, "2048000000000") };
}
