import type {
  ClusterPlan,
  OwnerTask,
  PrepareSharedReply,
  PrepareSharedRequest,
  SharedAction,
  SharedChange,
  SharedKind,
  SharedMember,
  SharedProposal,
  SharedReceipt,
  SharedStakeView,
  SharedTransfer,
  StakeToShare,
} from "$api";

import texts from "../../../messages/en.node.json";
import { Failure } from "../backend";
import { ownError } from "../errors";
import type { AppPlan, SharedStakeShell } from "../shared-stake";
import { START_MS } from "./clocks";

export const SAFE = "0x43d7Bf282F449aAf1fA25dcBc54453BeAf8d2d49";
export const WALLETS = [
  "0x1efF47bc3a10a45D4B230B5d10E37751FE6AA718",
  "0x2B5AD5c4795c026514f8317c7a215E218DcCD6cF",
  "0x6813Eb9362372EEF6200f3b1dbC3f819671cBA69",
  "0x7E5F4552091A69125d5DfCb7b8C2659029395Bdf",
] as const;
const NAMES = ["Maya", "Sam", "Priya", "Tomás"];
const OWN = 1;
const CHAIN = 560_048;
const PART = "8000000000";
const HASH = "0x74c1b01090ff38166f4dd512b4a08a3bb9de59fccf53a9fc097058a6b7ba9765";
const RISK =
  "Any 3 of these 4 wallets can take all the money, including yours, no matter how small their shares are. If 2 wallets are lost or refuse to sign, no one gets anything. You can't withdraw on your own, even before the deposit. Only share a stake with people you'd lend that money to.";
const TITLES: Record<SharedKind, string> = {
  trial: texts["shared.title.trial"],
  create: "Create the Safe",
  pay: "Pay your contribution",
  deposit: "Deposit 1 ETH",
  refund: "Refund all payments",
  refund_excess: "Refund an overpayment",
  payout: "Pay out 1 ETH",
  settlement: "Pay out 1 ETH as a settlement",
  force_exit: "Force the exit",
  replace_wallet: "Replace a wallet",
  release: "Release a reserve",
  cancel: "Cancel all proposals",
};
const AMOUNTS: Partial<Record<SharedKind, string>> = {
  pay: "8 ETH",
  deposit: "1 ETH",
  payout: "1 ETH",
  refund: "32 ETH",
};
const EFFECTS: Partial<Record<SharedKind, string>> = {
  trial: texts["shared.effect.trial"],
  pay: texts["shared.effect.pay"],
  deposit: texts["shared.effect.first"],
  payout: texts["shared.app.effect.byParts"].replace("{own}", "0.25 ETH"),
  settlement: texts["shared.effect.settlement"],
  refund: texts["shared.effect.refund"],
};
const DAY_MS = 86_400_000;

const wei = (ether: number): string => String(BigInt(Math.round(ether * 1e9)) * 10n ** 9n);
const FEE_WEI = wei(0.000134);

function transfers(each: number): SharedTransfer[] {
  return WALLETS.map((to, position) => ({
    position,
    name: NAMES[position] ?? "",
    to,
    amount_wei: wei(each),
    reserved: false,
  }));
}

/** The transfers of a settlement that this action proposes, and the question that names them. */
function settlementIn(action: SharedAction): Pick<PrepareSharedReply, "transfers" | "asks"> | null {
  if (action.kind !== "propose" || action.proposal.kind !== "settlement") return null;

  const { amounts } = action.proposal;
  const all = transfers(0).map((transfer) => ({
    ...transfer,
    ...amounts.find(({ position }) => position === transfer.position),
  }));
  const named = all.map(({ name, to, amount_wei: amount }) =>
    texts["shared.question.gets"]
      .replace("{name}", `${name} (${to})`)
      .replace("{amount}", `${String(Number(amount) / 1e18)} ETH`),
  );
  const text = [...named, texts["shared.doubt.amounts"], texts["shared.question.settlement"]].join(" ");
  return { transfers: all.filter((transfer) => transfer.amount_wei !== "0"), asks: { kind: "doubt", text } };
}

function receipt(kind: "deposit" | "payout", ether: number, daysAgo: number): SharedReceipt {
  const block = 1_840_000 - daysAgo * 7_200;
  const suffix = block.toString(16).padStart(8, "0");
  return {
    hash: HASH.slice(0, -8) + suffix,
    kind,
    amount_wei: wei(ether),
    transfers: kind === "payout" ? transfers(ether / 4) : [],
    block,
    is_final: true,
    at_ms: START_MS - daysAgo * DAY_MS,
    transaction: `0x9b1e4c07d2a85f36e0c9417bd83a6f52c4e19d70ab35f8c26d04e7a1${suffix}`,
  };
}

const HISTORY = [receipt("payout", 0.5, 90), receipt("deposit", 31, 300), receipt("deposit", 1, 301)];

/** The title of a confirmation dialog, as the app writes it. */
function dialogTitle(action: SharedAction, kind: SharedKind): string {
  if (kind !== "deposit" && kind !== "payout") return TITLES[kind];
  if (action.kind === "execute") return texts[`shared.send.${kind}`];
  return texts[`shared.approve.${kind}`].replace("{amount}", "1 ETH");
}

function proposal(kind: SharedKind, signers: number[]): SharedProposal[] {
  const needed = 3 - signers.length;
  const missing = [0, 1, 2, 3].filter((position) => !signers.includes(position));
  return [
    {
      hash: HASH,
      kind,
      title: TITLES[kind],
      signed_by: signers,
      missing,
      needed,
      can_sign: missing.includes(OWN),
      can_execute: needed === 0,
      refusal: null,
      text: "hearth-proposal:1:AAEC",
    },
  ];
}

export type SharedScene =
  | "trial"
  | "create"
  | "pay"
  | "deposit"
  | "execute"
  | "settling"
  | "unknown"
  | "claim"
  | "claimAndProposal"
  | "claimed"
  | "refunded"
  | "overpaid"
  | "unexplained"
  | "shortfall"
  | "acknowledged"
  | "staking"
  | "signing"
  | "signed"
  | "replaced"
  | "dust"
  | "exited"
  | "returned";

/** `then`: the scene after the member's action, in which the friends have acted too. */
type Scene = Required<Pick<SharedStakeView, "step" | "headline">> &
  Partial<SharedStakeView> & {
    allows: SharedKind[];
    member?: (position: number) => Partial<SharedMember>;
    then?: SharedScene;
  };

const STAKING: Scene = {
  step: "staking",
  headline: texts["shared.summary.staking"],
  detail: texts["shared.detail.staking"],
  allows: ["payout", "force_exit", "replace_wallet", "cancel"],
  history: HISTORY,
};
const FROM_EXCHANGE = {
  step: "pay",
  allows: ["pay", "refund", "refund_excess"],
  unknown_origin_wei: wei(7.998),
  member: (at) => (at === OWN ? { paid_wei: null } : {}),
} satisfies Partial<Scene>;
export const SHORTFALL = {
  missing_wei: wei(0.5),
  unverified_wei: "0",
  reason: "The Safe has paid out 0.5 ETH of your money to someone else.",
};
const CHANGED: Scene = {
  step: "staking",
  headline: "The Safe was changed.",
  allows: STAKING.allows,
  obstacle: {
    kind: "changed",
    reason: "The Safe was changed outside Hearth. Payments and deposits are blocked. Call the other members now.",
  },
};
const SCENES: Record<SharedScene, Scene> = {
  trial: {
    step: "trial",
    headline: texts["shared.summary.trial"],
    detail: texts["shared.detail.trial"],
    allows: ["trial"],
    member: (at) => ({ has_trial: at % 2 === 0, paid_wei: "0", ...(at === 3 && { name: null, operator: null }) }),
    then: "create",
  },
  create: {
    step: "create",
    headline: "One of you creates the Safe.",
    allows: ["create"],
    member: () => ({ paid_wei: "0" }),
    then: "pay",
  },
  pay: {
    step: "pay",
    headline: texts["shared.summary.pay"],
    detail: "The node has verified the Safe and all wallets.",
    allows: ["pay", "refund"],
    member: (at) => ({ paid_wei: wei(at % 2 === 0 ? 8 : 0) }),
    then: "deposit",
  },
  deposit: {
    step: "deposit",
    headline: "The full stake has been collected.",
    allows: ["deposit", "refund"],
    then: "execute",
  },
  execute: {
    step: "deposit",
    headline: texts["shared.summary.execute"],
    detail: texts["shared.detail.execute"].replace("{title}", TITLES.deposit),
    allows: ["deposit", "refund"],
    proposals: proposal("deposit", [0, 1, 2]),
    then: "settling",
  },
  settling: {
    step: "deposit",
    headline: texts["shared.summary.settling"],
    detail: texts["shared.detail.settling"],
    allows: [],
    settling: true,
    finalizing_since_ms: START_MS - 120_000,
    history: [{ ...receipt("deposit", 1, 0), is_final: false }],
  },
  unknown: {
    step: "deposit",
    headline: "The full stake has been collected.",
    allows: ["deposit", "refund"],
    unknown_origin_wei: wei(8),
    member: (at) => (at === 3 ? { paid_wei: null } : {}),
  },
  claim: {
    ...FROM_EXCHANGE,
    asks_for_claim: true,
    then: "claimAndProposal",
    headline: "Did you send the 7.998 ETH?",
    detail: "This node can't tell whose money that is. Enter how much of it is yours, and you'll only pay the rest.",
  },
  claimAndProposal: {
    ...FROM_EXCHANGE,
    asks_for_claim: true,
    headline: texts["shared.summary.sign"],
    proposals: proposal("refund", [0]),
  },
  claimed: { ...FROM_EXCHANGE, headline: "You still owe 0.002 ETH.", then: "deposit" },
  refunded: {
    step: "pay",
    headline: "All payments were refunded.",
    detail: "Only pay again if all members want to start over.",
    allows: ["pay"],
    member: () => ({ paid_wei: "0" }),
  },
  overpaid: {
    ...STAKING,
    allows: [...STAKING.allows, "refund_excess"],
    unknown_origin_wei: wei(0.4),
    member: (at) => (at === 0 ? { paid_wei: wei(16), overpaid_wei: wei(8), waiting_wei: wei(8.25) } : {}),
  },
  unexplained: {
    ...STAKING,
    allows: ["settlement", "force_exit", "replace_wallet", "cancel"],
    member: () => ({ waiting_wei: null, paid_out_wei: null, earned_wei: null }),
    then: "staking",
  },
  shortfall: {
    ...CHANGED,
    headline: "Your money is missing from the Safe.",
    shortfall: { ...SHORTFALL, alert: "critical" },
    then: "acknowledged",
  },
  acknowledged: { ...CHANGED, shortfall: { ...SHORTFALL, alert: null } },
  staking: { ...STAKING, then: "signed" },
  signing: {
    ...STAKING,
    headline: texts["shared.summary.sign"],
    detail: "Pay out 1 ETH.",
    proposals: proposal("payout", [0]),
    then: "signed",
  },
  signed: {
    step: "staking",
    allows: STAKING.allows,
    headline: "Waiting for Priya or Tomás to sign.",
    proposals: proposal("payout", [0, 1]),
  },
  replaced: {
    step: "staking",
    headline: "The wallet of Tomás was replaced.",
    detail: "Call them, and confirm the new one.",
    allows: [],
    member: (at) => (at === 3 ? { wallet_to_confirm: "0x5aAe…eAed", reserve_wei: wei(0.125) } : {}),
  },
  dust: {
    ...STAKING,
    member: () => ({ waiting_wei: wei(0.00002), paid_out_wei: "0", earned_wei: wei(0.00002) }),
    history: HISTORY.slice(1),
  },
  exited: {
    step: "exited",
    headline: "Pay out the stake.",
    detail: "Keep this node and its data folder until all members have their money.",
    allows: ["payout"],
    member: () => ({ staked_wei: "0", waiting_wei: wei(8.25) }),
    history: HISTORY,
    then: "returned",
  },
  returned: {
    step: "exited",
    headline: texts["shared.summary.done"],
    detail: texts["shared.detail.done"],
    allows: [],
    member: () => ({ staked_wei: "0", waiting_wei: "0", paid_out_wei: wei(8.375) }),
    history: [receipt("payout", 33, 0), ...HISTORY],
    stake_returned: true,
  },
};

/** Plan of a lobby whose operators share the stake. */
export function sharing(
  plan: ClusterPlan,
  { members = WALLETS.map((wallet) => ({ wallet, part: PART })), own_wallet: own }: Partial<StakeToShare> = {},
): ClusterPlan {
  return {
    ...plan,
    withdrawal_address: SAFE,
    fee_recipient: SAFE,
    shared: { risk: RISK, safe: SAFE, threshold: 3, members, own_wallet: own ?? null },
  };
}

/** Task of a member who can act. */
export function sharedTasks(cluster: string, { step, headline, detail, proposals }: SharedStakeView): OwnerTask[] {
  if (step === "staking" && !proposals.some((one) => one.can_sign)) return [];
  const text = detail === undefined ? headline : `${headline} ${detail}`;
  return [{ rank: "note", cluster, text, subject: { kind: "shared_stake" } }];
}

/** Shared stake that plays scenes, and the app's copy of its plan. */
export class FakeSharedStake implements SharedStakeShell {
  #payment: SharedStakeView["payment"] = null;
  #claimed = "0";
  #confirmed = false;

  hasOpenChecklist = false;

  constructor(
    public scene: SharedScene,
    readonly validator: string,
  ) {}

  view(): SharedStakeView {
    const {
      step,
      headline,
      detail,
      allows,
      member,
      shortfall,
      history,
      finalizing_since_ms: finalizingSinceMs,
      stake_returned: stakeReturned = false,
      asks_for_claim: asksForClaim = false,
      obstacle = null,
      proposals = [],
      settling = false,
      unknown_origin_wei: unknown = null,
    } = SCENES[this.scene];
    return {
      plan: "hearth-plan:1:AAEC",
      chain_id: CHAIN,
      safe: SAFE,
      validator: this.validator,
      threshold: 3,
      risk: RISK,
      step,
      headline,
      ...(detail !== undefined && { detail }),
      ...(shortfall !== undefined && { shortfall }),
      ...(asksForClaim && { asks_for_claim: true }),
      ...(this.scene === "claimed" && { claimed_wei: this.#claimed }),
      ...(this.scene === "refunded" && { refunded: true }),
      ...(history !== undefined && { history }),
      ...(finalizingSinceMs !== undefined && { finalizing_since_ms: finalizingSinceMs }),
      ...(stakeReturned && { stake_returned: true }),
      payout_fee_wei: FEE_WEI,
      obstacle,
      unknown_transaction: null,
      settling,
      balance_wei: wei(1),
      unknown_origin_wei: unknown,
      payment: this.#payment,
      proposals,
      members: WALLETS.map((wallet, position) => ({
        position,
        wallet,
        wallet_to_confirm: null,
        operator: position + 1,
        name: NAMES[position] ?? null,
        own: position === OWN,
        part: PART,
        has_trial: true,
        paid_wei: wei(8),
        staked_wei: wei(8),
        waiting_wei: wei(0.25),
        paid_out_wei: wei(0.125),
        earned_wei: wei(0.375),
        reserve: SAFE,
        reserve_wei: null,
        reserve_exists: false,
        ...member?.(position),
      })),
      offers: (Object.keys(TITLES) as SharedKind[]).map((kind) => ({
        kind,
        refusal: allows.includes(kind) ? null : "This isn't possible right now.",
      })),
    };
  }

  prepare({ action, seen, confirmations, overrides = [] }: PrepareSharedRequest): PrepareSharedReply {
    const kind = this.#kindOf(action);
    if (kind === "deposit" && this.hasOpenChecklist && !overrides.includes("checklist")) {
      const remedy = texts["payment.checklist.open"].replace("{items}", "No tested backup: Maya.");
      throw new Failure({
        ...refusal(texts["stake.refusal.message"]).error,
        stake: texts["stake.refusal.stake"],
        remedy,
        overridable: "checklist",
      });
    }

    const isMessage = ["trial", "propose", "sign"].includes(action.kind);
    const asks = kind === "refund" && this.view().unknown_origin_wei !== null;
    if (seen !== null && asks && !confirmations.assignment) throw refusal("Confirm the assignment.");
    if (seen !== null && kind === "settlement" && !confirmations.doubt) throw refusal("Confirm the amounts.");
    if (seen !== null && kind === "pay") this.#payment = { amount_wei: wei(8), at_ms: 0, result: { kind: "unknown" } };

    const each = kind === "payout" ? 0.25 : kind === "refund" ? 8 : 0;
    const call = { title: dialogTitle(action, kind), chain_id: CHAIN, to: SAFE, value_wei: "0" };
    const safe = { name: "Your Safe", address: SAFE };
    return {
      sheet: {
        title: call.title,
        effect: EFFECTS[kind] ?? "",
        amount: AMOUNTS[kind] ?? null,
        from: isMessage || action.kind === "execute" ? safe : { name: "Your wallet", address: WALLETS[OWN] },
        to: kind === "deposit" ? { name: "The validator", address: this.validator } : safe,
        duration: isMessage ? texts["shared.duration.signed"].replace("{threshold}", "3") : "About a minute",
        block_ms: 60_000,
        permanent: true,
        warnings: [],
        background: [
          ...(isMessage ? ["A Ledger needs Blind signing."] : []),
          ...(kind === "pay" || kind === "deposit" ? [texts["stake.warning.izar"]] : []),
        ],
      },
      transfers: each === 0 ? [] : transfers(each),
      ...(!isMessage && { fee_wei: FEE_WEI }),
      asks: asks ? { kind: "assignment", text: texts["shared.question.assignment"] } : null,
      ...settlementIn(action),
      proposal: null,
      domain_hash: isMessage ? `0x${"5d0c91e7".repeat(8)}` : null,
      message_hash: isMessage ? `0x${"a34f7b20".repeat(8)}` : null,
      hash: HASH,
      transaction:
        seen === null || isMessage ? null : { ...call, from: null, from_safe: false, fee_unread: false, parts: [] },
      message:
        seen !== null && isMessage
          ? { ...call, safe: SAFE, signer: WALLETS[OWN], data: "0x", operation: 0, nonce: "2" }
          : null,
    };
  }

  change(change: SharedChange): SharedStakeView {
    if (change.kind === "claim") {
      this.#claimed = change.amount_wei;
      this.scene = "claimed";
      return this.view();
    }

    if (change.kind === "signed" || change.kind === "acknowledge") this.advance();
    else if (change.kind === "sent")
      this.#payment =
        this.#payment === null || change.result.kind === "not_sent"
          ? null
          : { ...this.#payment, result: change.result };
    else this.scene = change.kind === "import" ? "signing" : "staking";
    return this.view();
  }

  advance(): void {
    this.#payment = null;
    this.scene = SCENES[this.scene].then ?? this.scene;
  }

  sign(): Promise<{ signature: string | null }> {
    return Promise.resolve({ signature: `0x${"1b".repeat(65)}` });
  }

  plan(): Promise<AppPlan> {
    const members = WALLETS.map((wallet, position) => ({ wallet, part_wei: wei(8), own: position === OWN }));
    return Promise.resolve({
      confirmed: this.#confirmed,
      differs: false,
      validator: this.validator,
      safe: SAFE,
      chain_id: CHAIN,
      network: "hoodi",
      threshold: 3,
      risk: RISK,
      members,
      wallets_to_confirm: [],
    });
  }

  confirm({ safe }: { safe: string }): Promise<AppPlan> {
    this.#confirmed = safe === SAFE;
    return this.#confirmed ? this.plan() : Promise.reject(refusal("Your friend has another Safe."));
  }

  #kindOf(action: SharedAction): SharedKind {
    if (action.kind === "propose") return action.proposal.kind;
    return "hash" in action ? (SCENES[this.scene].proposals?.[0]?.kind ?? "cancel") : action.kind;
  }
}

function refusal(message: string): Failure {
  return new Failure({ ...ownError("internal", null), code: "value_refused", message, remedy: "" });
}
