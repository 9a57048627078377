// Chooses which actions to offer a member of a shared stake, in which a cluster's members pool their ETH in a Safe.
// The node sends one "offer" per kind of action. An offer or a proposal is allowed if its `refusal` is `null`.
// A "trial" verifies a member's wallet, and a "reserve" holds the money of a member whose wallet can't receive ETH.

import type {
  SharedAction,
  SharedKind,
  SharedMember,
  SharedOffer,
  SharedProposal,
  SharedStakeView,
  SharedStep,
} from "$api";

/** The smallest overpayment whose refund is suggested as a next step: 0.001 ETH. */
const MIN_SUGGESTED_REFUND_WEI = 10n ** 15n;

/** The usual action at each step. The node decides whether it's allowed. */
const USUAL_ACTION = {
  trial: "trial",
  create: "create",
  pay: "pay",
  deposit: "deposit",
  staking: "payout",
  exited: "payout",
} as const satisfies Record<SharedStep, SharedKind>;

/** The actions that are rarely needed. A payout is listed too, because only this version of it can use reserves. */
const RARE_ACTIONS = [
  "payout",
  "settlement",
  "refund",
  "refund_excess",
  "force_exit",
  "replace_wallet",
  "cancel",
] as const;
export type RareKind = (typeof RARE_ACTIONS)[number];

/** An action, or the form that leads to one. */
export type Choice = SharedAction | { kind: "form"; of: Exclude<RareKind, "force_exit" | "cancel"> };

/** Whether the stake is still being collected and deposited. */
export function isFunding({ step }: SharedStakeView): boolean {
  return step !== "staking" && step !== "exited";
}

export function offerOf({ offers }: SharedStakeView, kind: SharedKind): SharedOffer | undefined {
  return offers.find((offer) => offer.kind === kind);
}

/** Whether the page shows the question about money of unknown origin, or this member's answer. */
export function showsClaim(shared: SharedStakeView): boolean {
  if (!isFunding(shared) || shared.unknown_origin_wei === null) return false;
  return shared.asks_for_claim === true || shared.claimed_wei !== undefined;
}

type NextAction = { kind: (typeof USUAL_ACTION)[SharedStep] | "settlement" | "refund_excess"; choice: Choice };

/** What the user can do next, most urgent first. It's empty while they have to wait, or to answer a question. */
export function nextActions(shared: SharedStakeView): NextAction[] {
  if (shared.asks_for_claim === true) return [];

  const usual = usualAction(shared) ?? settlement(shared);
  const refund = overpaymentRefund(shared);
  // While staking, the usual action only pays out rewards, which is less urgent than a refund.
  const ordered = shared.step === "staking" ? [refund, usual] : [usual, refund];
  return ordered.filter((action) => action !== null);
}

function usualAction(shared: SharedStakeView): NextAction | null {
  const kind = USUAL_ACTION[shared.step];
  if (offerOf(shared, kind)?.refusal !== null) return null;
  if (shared.proposals.some((one) => one.kind === kind && one.refusal === null)) return null;

  switch (kind) {
    case "trial":
      return shared.members.some((one) => one.own) ? { kind, choice: { kind, wallet: null } } : null;
    case "create":
      return { kind, choice: { kind, reserve: null } };
    case "pay":
      return { kind, choice: { kind } };
    case "deposit":
      return { kind, choice: { kind: "propose", proposal: { kind } } };
    case "payout":
      return { kind, choice: { kind: "propose", proposal: { kind, reserved: [] } } };
  }
}

/** The node offers this in place of a payout that it can't prove fair. */
function settlement(shared: SharedStakeView): NextAction | null {
  const kind = "settlement";
  if (offerOf(shared, kind)?.refusal !== null) return null;
  return shared.proposals.some((one) => one.refusal === null) ? null : { kind, choice: choiceOf(kind) };
}

function overpaymentRefund(shared: SharedStakeView): NextAction | null {
  const kind = "refund_excess";
  if (offerOf(shared, kind)?.refusal !== null || !shared.members.some(needsRefund)) return null;

  // Only one proposal can be executed, so a refund would compete with any that's already open.
  if (shared.proposals.some((one) => one.refusal === null)) return null;
  return { kind, choice: choiceOf(kind) };
}

function needsRefund({ overpaid_wei: overpaid }: SharedMember): boolean {
  return overpaid !== undefined && BigInt(overpaid) >= MIN_SUGGESTED_REFUND_WEI;
}

/** The rarely needed actions, each with its refusal. Refused ones are hidden if they don't apply right now. */
export function rareOffers(shared: SharedStakeView): { kind: RareKind; refusal: string | null }[] {
  const otherStageKinds: RareKind[] = isFunding(shared) ? ["payout", "force_exit"] : ["refund"];
  return RARE_ACTIONS.flatMap((kind) => {
    const refusal = offerOf(shared, kind)?.refusal;
    if (refusal === undefined) return [];

    const isHidden = refusal !== null && (kind === "settlement" || otherStageKinds.includes(kind));
    return isHidden ? [] : [{ kind, refusal }];
  });
}

/** What choosing one of these actions opens. Forced exits and cancellations don't need a form. */
export function choiceOf(kind: RareKind): Choice {
  return kind === "force_exit" || kind === "cancel"
    ? { kind: "propose", proposal: { kind } }
    : { kind: "form", of: kind };
}

/** Sorts the allowed proposals first, and then by how few approvals they still need. */
export function byProgress({ proposals }: SharedStakeView): SharedProposal[] {
  return proposals.toSorted(
    (one, other) => Number(one.refusal !== null) - Number(other.refusal !== null) || one.needed - other.needed,
  );
}

/** Whether the next step has to wait until a transaction or a payment is finalized. */
export function awaitsFinality(shared: SharedStakeView): boolean {
  if (shared.settling) return true;
  if (shared.step !== "deposit" || shared.finalizing_since_ms === undefined) return false;
  return shared.proposals.length === 0 && offerOf(shared, "deposit")?.refusal !== null;
}

/**
 * Whether the node's status doesn't show the effect of a sent transaction yet. This is always false for a payment,
 * which the node tracks itself.
 */
export function isAwaited(sent: SharedAction, { step, members, proposals }: SharedStakeView): boolean {
  if (sent.kind === "execute") return proposals.some(({ hash }) => hash === sent.hash);
  if (sent.kind !== "create") return false;
  return sent.reserve === null ? step === "create" : members[sent.reserve]?.reserve_exists === false;
}
