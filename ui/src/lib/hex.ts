// The one format for values that people compare: every digit, in groups of four. An abbreviation protects nothing,
// because a thief can find a key or an address with the same first and last digits.
// The wallet page has the same rule in crates/features/wallet/src/page/page.js.

/** An address, a hash or a key within a text. A key has its own lines, so a comma after it is dropped. */
const HEX_VALUE = /(0x[0-9a-f]{96})\b,?|(0x[0-9a-f]{40,})/i;

/** Whether a text is exactly one address, hash or key. */
export function isHexValue(text: string): boolean {
  return /^0x[0-9a-f]{40,}$/i.test(text);
}

export function isValidatorKey(text: string): boolean {
  return /^0x[0-9a-f]{96}$/i.test(text);
}

/** The `0x`, if there is one, and then groups of four digits. */
export function groupsOf(value: string): string[] {
  return value.match(/^0x|.{1,4}/g) ?? [];
}

/** Splits a text into its addresses, hashes and keys, and the words between them. */
export function splitAtHexValues(text: string): string[] {
  return text.split(HEX_VALUE).filter(Boolean);
}
