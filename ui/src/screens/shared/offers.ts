import type { SharedAction, SharedKind, SharedOffer, SharedProposal, SharedStakeView, SharedStep } from "$api";

/** Usual action of each step. The node decides whether it is allowed. */
const USUAL = {
  trial: "trial",
  create: "create",
  pay: "pay",
  deposit: "deposit",
  staking: "payout",
  exited: "payout",
} as const satisfies Record<SharedStep, SharedKind>;

/** Actions that few members need. A payout is among them for its reserves. */
const RARE = ["payout", "refund", "refund_excess", "force_exit", "replace_wallet", "cancel"] as const;
export type RareKind = (typeof RARE)[number];

/** An action, or the form that leads to one. */
export type Choice = SharedAction | { kind: "form"; of: Exclude<RareKind, "force_exit" | "cancel"> };

export function isFunding({ step }: SharedStakeView): boolean {
  return step !== "staking" && step !== "exited";
}

export function offerOf({ offers }: SharedStakeView, kind: SharedKind): SharedOffer | undefined {
  return offers.find((offer) => offer.kind === kind);
}

/** Action that advances the stake; `null` while this member waits, or a proposal has its place. */
export function nextAction(
  shared: SharedStakeView,
): { kind: (typeof USUAL)[SharedStep] | "refund_excess"; choice: Choice } | null {
  const kind = ([USUAL[shared.step], "refund_excess"] as const).find((one) => offerOf(shared, one)?.refusal === null);
  if (kind === undefined || shared.proposals.some((one) => one.kind === kind && one.refusal === null)) return null;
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
    case "refund_excess":
      return { kind, choice: choiceOf(kind) };
  }
}

/** Rare actions, without the refused ones of another stage of life. */
export function rareOffers(shared: SharedStakeView): { kind: RareKind; refusal: string | null }[] {
  const untimely: RareKind[] = isFunding(shared) ? ["payout", "force_exit"] : ["refund", "refund_excess"];
  return RARE.flatMap((kind) => {
    const refusal = offerOf(shared, kind)?.refusal;
    return refusal === undefined || (refusal !== null && untimely.includes(kind)) ? [] : [{ kind, refusal }];
  });
}

export function choiceOf(kind: RareKind): Choice {
  return kind === "force_exit" || kind === "cancel"
    ? { kind: "propose", proposal: { kind } }
    : { kind: "form", of: kind };
}

/** Allowed proposals first, and among them the one that is closest to its execution. */
export function byProgress({ proposals }: SharedStakeView): SharedProposal[] {
  return proposals.toSorted(
    (one, other) => Number(one.refusal !== null) - Number(other.refusal !== null) || one.needed - other.needed,
  );
}

/** Whether the view lacks the effect of a sent transaction. The node itself follows a payment. */
export function isAwaited(sent: SharedAction, { step, members, proposals }: SharedStakeView): boolean {
  if (sent.kind === "execute") return proposals.some(({ hash }) => hash === sent.hash);
  if (sent.kind !== "create") return false;
  return sent.reserve === null ? step === "create" : members[sent.reserve]?.reserve_exists === false;
}
