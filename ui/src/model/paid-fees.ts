// In SSV, a validator's owner pays the operators from a prepaid balance. There's one balance (`PaidFees`) per account
// and committee, and the node reports those of the user's own accounts.

import type { NodeView, PaidFees } from "$api";

import type { AccountPage, Route } from "../lib/router";

/**
 * In a committee with professional operators, these changes are made by the owner's wallet. This maps each cluster page
 * to the account page that replaces it.
 */
const ACCOUNT_PAGE_FOR_ROUTE: Partial<Record<Route["name"], AccountPage>> = {
  "change-keys": "operators",
  manage: "recipient",
  exit: "exit",
};

/** Finds the balance that one of the user's accounts has for this committee. */
export function feesOfCluster(view: NodeView | null, id: string | undefined): PaidFees | undefined {
  return view?.node.paid_fees?.find(({ cluster }) => cluster === id);
}

/** Returns an account's balances, or an empty list if the account isn't one of the user's. */
export function feesOfAccount(view: NodeView | null, account: string | null): PaidFees[] {
  return view?.node.paid_fees?.filter((fees) => fees.account.toLowerCase() === account?.toLowerCase()) ?? [];
}

/** Returns the committee that an account pays for, or `null` unless that's the account's only balance. */
export function onlyCommitteeOf(view: NodeView | null, account: string): string | null {
  const [first, ...others] = feesOfAccount(view, account);
  return others.length === 0 ? (first?.cluster ?? null) : null;
}

/** Returns the account page to show in place of this committee's page `name`, or `null` if there is none. */
export function accountPageOf(
  view: NodeView | null,
  id: string | undefined,
  name: Route["name"],
): { account: string; page: AccountPage } | null {
  const fees = feesOfCluster(view, id);
  const page = ACCOUNT_PAGE_FOR_ROUTE[name];
  return fees === undefined || page === undefined ? null : { account: fees.account, page };
}
