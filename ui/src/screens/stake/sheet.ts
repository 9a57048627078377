import type { SsvPrepared, StakeKind, TransactionSheet, UiError } from "$api";

import { t } from "../../lib/messages";

/** Public networks. */
const NETWORKS = [
  { name: "mainnet", chain: 1, test: false },
  { name: "gnosis", chain: 100, test: false },
  { name: "hoodi", chain: 560_048, test: true },
  { name: "sepolia", chain: 11_155_111, test: true },
  { name: "chiado", chain: 10_200, test: true },
  { name: "goerli", chain: 5, test: true },
];

/** The node's words about a transaction. A node of an earlier version sends no sheet. */
export type Explanation = {
  title: string;
  effects: readonly string[];
  warnings: readonly string[];
  sheet?: TransactionSheet | undefined;
};

export function explanationOf(source: SsvPrepared | TransactionSheet): Explanation {
  if ("transaction" in source) return { ...source, title: source.sheet?.title ?? source.transaction.title };
  return { title: source.title, effects: [], warnings: [], sheet: source };
}

/** Whether a transaction has the amount and the parties that the owner has read, and no further warning. */
export function isAsRead(read: TransactionSheet | undefined, final: TransactionSheet | undefined): boolean {
  if (read === undefined || final === undefined) return false;
  return (
    read.amount === final.amount &&
    read.from.address === final.from.address &&
    read.to.address === final.to.address &&
    final.warnings.every((warning) => read.warnings.includes(warning))
  );
}

/** Name of a public chain, or the id of another. */
export function networkOf(chain: number): string {
  return NETWORKS.find((known) => known.chain === chain)?.name ?? String(chain);
}

/** Key for the order of a transaction. The node may look up an index, but must not replace a key. */
export function orderedKey(typed: string, ofNode: string): string {
  const digits = /[0-9a-f]{96}/.exec(typed.toLowerCase());
  return digits === null ? ofNode : `0x${digits[0]}`;
}

/** What the owner has confirmed. */
export type Confirmed = { network: string; test: boolean; sheet: TransactionSheet | undefined; byServer: boolean };

/** Whether a transaction on this chain may follow. The app can check no amount in a server's mere sentences. */
export function allowsChain({ network, test, sheet, byServer }: Confirmed, chain: number): boolean {
  const named = NETWORKS.find(({ name }) => name === network);
  const isReal = NETWORKS.some((known) => known.chain === chain && !known.test);
  return (named === undefined || named.chain === chain) && !(test && isReal) && !(byServer && sheet === undefined);
}

/** Whether the sheet that the app has filled from the call is the confirmed one. A whole balance can change meanwhile. */
export function keepsTerms(
  kind: StakeKind,
  read: TransactionSheet | undefined,
  final: TransactionSheet | undefined,
): boolean {
  if (kind !== "deposit" && kind !== "add" && kind !== "withdraw") return true;
  return read?.amount === final?.amount && read?.to.address === final?.to.address;
}

export function notAsConfirmed(): UiError {
  return {
    code: "not_allowed",
    message: t("sheet.differs.what"),
    stake: t("sheet.differs.stake"),
    remedy: t("sheet.differs.remedy"),
    details: null,
  };
}
