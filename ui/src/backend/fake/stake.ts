import type {
  CheckDepositRequest,
  DepositVerdict,
  FollowedRequest,
  PendingChange,
  PreparedFile,
  PrepareStakeReply,
  PrepareStakeRequest,
  RecordValidatorRequest,
  ReportStakeRequest,
  RequestStage,
  StakeKind,
  StakeReply,
  StakeView,
  Transaction,
  TransactionSheet,
  WalletResult,
} from "$api";

import texts from "../../../messages/en.node.json";
import type { Clock } from "../../lib/clock";
import { amountIn } from "../../model/currency";
import { blocksAnother } from "../../model/stake";
import { Failure, type ChosenRegistration } from "../backend";
import { safeWarnings } from "./exits";
import { announce, FOLDER } from "./deposits";
import { keyCommand } from "./readiness";
import { pubkeyOf, type World } from "./world";

/** Index of the watched validator. */
export const SOLO = "1234567";
/** Index of the only validator whose rewards compound. */
const COMPOUNDING = "1284310";
const ADDRESS = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
const [DEPOSITS, WITHDRAWALS, CONSOLIDATIONS] = [
  "0x00000000219ab540356cBB839Cbe05303d7705Fa",
  "0x00000961Ef480Eb55e80D19ad83579A64c007002",
  "0x0000BBdDc7CE488642fb579F8B00f3a590007251",
];
const REGISTRY = "0x8b60B223EedAaffD3d87794C0233a8cB540a8483";
const NEW_KEY = "5ed3d72943beb08d4318f76f87467dd0c343c5a1ecabec3445916ad2b758aec01df5e04c2933980a";
const ETH = "1000000000";
const HOUR_MS = 3_600_000;
const FORK_RISK = texts["payment.fork.tooFewForGloas"]
  .replace("{schedule}", "The Gloas network upgrade is already active.")
  .replace("{names}", "Maya and Tomás");
const STAGES: RequestStage[] = ["prepared", "sent", "in_block", "accepted", "queued", "done"];
const STAGE_TEXTS: Record<RequestStage, string> = {
  prepared: "Hearth hasn't seen it on chain yet. Send it only once, or cancel it.",
  sent: "It was sent. Hearth is waiting for it to appear on chain.",
  in_block: "It's in a block, but the beacon chain hasn't accepted it yet.",
  accepted: "The beacon chain has accepted it. It will be finalized in about 15 minutes.",
  queued: "It's waiting in the beacon chain's queue.",
  done: "It's complete.",
  ignored: "The beacon chain ignored it.",
  unknown: "The node was offline when it would have appeared on the beacon chain. Check the validator's balance.",
};

/** Its validator is an index. */
type Order = Pick<PrepareStakeRequest, "kind" | "validator" | "amount" | "target" | "proof">;

/** Stake of the fake validators, with the node's texts; see hearth-stake. */
export class FakeStake {
  #lastId = 100;
  /** Requests of the latest deposit file. */
  #inFile: number[] = [];

  constructor(
    readonly world: World,
    readonly clock: Clock,
    readonly publish: () => void,
  ) {}

  show(validator: string): StakeReply {
    const index = this.#indexOf(validator);
    const most = { add: "2013750000000", withdraw: "2250000000" };
    const kinds: StakeKind[] = ["add", "compound", "withdraw", "move", "force_exit", "register_key"];
    if (
      this.#requestsOf(index).some(({ kind, stage }) => kind === "register_key" && ["prepared", "sent"].includes(stage))
    )
      kinds.push("cancel_key");
    const actions = kinds.map((kind) => {
      const refusal = this.#refusal(kind, index);
      return { kind, refusal, most: refusal === null && (kind === "add" || kind === "withdraw") ? most[kind] : null };
    });
    return {
      pubkey: pubkeyOf(index),
      index,
      summary:
        index === COMPOUNDING
          ? "34.25 ETH. Rewards are compounding."
          : "32.0041 ETH. Everything above 32 ETH is paid out to the withdrawal address.",
      withdrawal_address: ADDRESS,
      pending: this.#requestsOf(index).flatMap(pendingOf),
      actions,
      targets: this.#refusal("move", index) === null && this.world.clusters.length > 0 ? [COMPOUNDING] : [],
      key_command: keyCommand(index),
      emergency_sheet: `Emergency sheet: how to get your stake back without Hearth\n\nValidator: ${pubkeyOf(index)}`,
      ...this.#afterIzar(index, actions),
    };
  }

  record({ validator, fact }: RecordValidatorRequest): StakeView {
    if (fact.kind === "index" && fact.index !== this.#indexOf(validator))
      throw refused(texts["stake.refusal.otherIndex"]);
    // Once the index is known, the node finds the new key.
    const next = { kind: "new_sheet", validator, text: "" } as const;
    this.world.stake = { ...this.world.stake, notices: fact.kind === "index" ? [next] : [] };
    this.publish();
    return this.world.stake;
  }

  /** What changes in the stake of a validator that has a new key, once Izar has begun. */
  #afterIzar(index: string, offers: StakeReply["actions"]): Partial<StakeReply> {
    const { is_after_izar: hasBegun = false, notices = [] } = this.world.stake;
    if (!hasBegun) return {};

    const notice = notices.find(({ validator }) => validator === pubkeyOf(index))?.kind;
    const missing = notice === "needs_index" ? texts["stake.refusal.needsIndex"] : null;
    const actions = offers.map((offer) => ({
      ...offer,
      refusal: ["withdraw", "force_exit"].includes(offer.kind)
        ? (missing ?? offer.refusal)
        : texts["stake.refusal.endedByIzar"],
    }));
    if (missing !== null) return { actions, index: null, summary: missing, takes_index: true };
    return { actions, request_key: `0x${"00".repeat(8)}${"cd".repeat(40)}`, has_new_sheet: notice === "new_sheet" };
  }

  check({ overrides = [] }: CheckDepositRequest): DepositVerdict {
    if (this.world.failsForkCheck && !overrides.includes("fork"))
      return { kind: "refuse", reason: FORK_RISK, overridable: "fork" };

    const [index] = this.#unpaid();
    if (index === undefined)
      return { kind: "refuse", reason: "Wait for the pending deposits. If you send another, you'll pay twice." };
    const controller = {
      kind: this.world.hasSafe ? ("safe" as const) : ("account" as const),
      summary: "",
      details: [],
      warning: false,
    };
    return { kind: "pay", next: { validator: pubkeyOf(index), has_transaction: true, controller } };
  }

  prepare({ seen, anyway, ...request }: PrepareStakeRequest): PrepareStakeReply {
    const order = { ...request, validator: this.#indexOf(request.validator) };
    const cluster = order.kind === "deposit" ? this.world.clusters[0] : undefined;
    const others = (cluster?.said ?? []).filter((word) => cluster?.seats.find(({ me }) => me)?.number !== word.seat);
    const warnings = others.map(
      () =>
        "Maya has said they're making this deposit. Call them first, because a duplicate deposit can't be reversed.",
    );
    const refusal = this.#refusal(order.kind, order.validator) ?? (anyway ? undefined : warnings[0]);
    if (refusal !== undefined) throw refused(refusal);
    if (order.proof?.kind === "pasted" && !order.proof.address.toLowerCase().endsWith(ADDRESS.toLowerCase()))
      throw refused(
        "Don't deposit. The stake would go to a different address from the one you pasted. If your address is right, the plan or the validator is wrong.",
      );
    const planRisks = [];
    if (order.kind === "deposit" && cluster?.depositStep?.kind !== "rest") {
      if (this.world.failsForkCheck && order.overrides?.includes("fork") !== true) throw refused(FORK_RISK);
      if (this.world.failsForkCheck) warnings.push(FORK_RISK);
      planRisks.push(texts["stake.warning.izar"]);
    }
    if (order.kind === "deposit" || order.kind === "add") warnings.push(texts["payment.izar.unscheduled"]);
    if (order.kind === "register_key") warnings.push(texts["izar.mustSplit"]);
    if (order.kind === "force_exit")
      warnings.push(
        ...safeWarnings(this.world.clusters.find(({ validators }) => validators.includes(order.validator))),
      );
    const reply = {
      title: titleOf(order),
      effects: effectsOf(order),
      sheet: sheetOf(order, warnings, planRisks),
      warnings: [...warnings, ...planRisks],
      hash: JSON.stringify(order),
      request: null,
      transaction: null,
    };
    if (seen === null) return reply;
    if (seen !== reply.hash) throw refused("The transaction has changed since you reviewed it. Start again.");
    if (order.kind === "cancel_key") return { ...reply, transaction: transactionOf(order, this.world.hasSafe) };
    if (cluster !== undefined) announce(cluster, { cluster: cluster.id, progress: "making" }, this.clock.now());
    const paid = order.file_for === undefined ? [order.validator] : this.#unpaid();
    const added = paid.map((validator) =>
      followed(++this.#lastId, { ...order, validator }, "prepared", this.clock.now()),
    );
    this.#store([...added, ...this.world.stake.requests]);
    if (order.file_for !== undefined) {
      this.#inFile = added.map(({ id }) => id);
      return { ...reply, request: this.#lastId, file: fileOf(paid) };
    }
    return { ...reply, request: this.#lastId, transaction: transactionOf(order, this.world.hasSafe) };
  }

  report({ request: id, result }: ReportStakeRequest): StakeView {
    const {
      stake,
      clusters: [cluster],
    } = this.world;
    const found = stake.requests.find((one) => one.id === id);
    if (found === undefined) throw refused("The node isn't tracking a transaction with that number.");
    const meant = this.#inFile.includes(id) ? this.#inFile : [id];
    if (result.kind === "sent")
      this.#store(
        stake.requests.map((one) => (meant.includes(one.id) ? { ...at(one, "sent"), hash: result.hash } : one)),
      );
    if (result.kind === "not_sent") {
      const left = stake.requests.filter((one) => !meant.includes(one.id));
      if (cluster !== undefined && found.kind === "deposit" && !left.some(blocksAnother))
        announce(cluster, { cluster: cluster.id, progress: "not_made" }, 0);
      this.#store(left);
    }
    return this.world.stake;
  }

  #store(requests: FollowedRequest[]): void {
    this.world.stake = { ...this.world.stake, requests };
    this.publish();
  }

  #unpaid(): string[] {
    return (this.world.clusters[0]?.validators ?? [SOLO]).filter(
      (index) => !this.#requestsOf(index).some(blocksAnother),
    );
  }

  #indexOf(validator: string): string {
    const known = [SOLO, ...this.world.clusters.flatMap(({ validators }) => validators)];
    const index = known.find((one) => one === validator || pubkeyOf(one) === validator);
    if (index === undefined)
      throw refused(
        "This validator isn't on the beacon chain. A new validator appears once its deposit leaves the queue.",
      );
    return index;
  }

  #requestsOf(index: string): FollowedRequest[] {
    return this.world.stake.requests.filter(({ validator }) => validator === pubkeyOf(index));
  }

  #refusal(kind: StakeKind, index: string): string | null {
    const requests = this.#requestsOf(index);
    const earlier = requests.find((one) => one.kind === kind && blocksAnother(one));
    if (earlier !== undefined) return `An earlier transaction is still pending: ${earlier.title}. ${earlier.text}`;
    if (requests.some((one) => one.kind === "move" && !blocksAnother(one)))
      return "This validator is exiting or has already exited.";
    const withdraws = requests.some((one) => one.kind === "withdraw" && one.stage === "queued");
    if (withdraws && kind === "force_exit")
      return "This validator has a pending partial withdrawal. Try again once it has been paid out.";
    const reasons: Partial<Record<StakeKind, string>> =
      index === COMPOUNDING
        ? {
            compound: "This validator is already compounding.",
            move: "The target isn't a compounding validator. Switch it to compounding first.",
          }
        : {
            add: "This validator is already fully funded, so the chain would just pay the money back out. Switch to compounding first.",
            withdraw: "This isn't a compounding validator. Everything above 32 ETH is paid out automatically.",
          };
    return reasons[kind] ?? null;
  }
}

/** Wallet in the browser, whose owner confirms after five seconds. */
export class FakeWallet {
  #cancel: (() => void) | null = null;

  constructor(readonly clock: Clock) {}

  sign(): Promise<WalletResult> {
    return new Promise((end) => {
      const stop = this.clock.after(5_000, () => {
        end({ kind: "sent", hash: `0x${"7c1e40b9".repeat(8)}` });
      });
      this.#cancel = () => {
        stop();
        end({ kind: "not_sent" });
      };
    });
  }

  cancel(): void {
    this.#cancel?.();
  }
}

/** The app's check of a registration file. Only the watched validator's keystore isn't beside its file. */
export function chosenRegistration(validator: string, what: "file" | "keystore"): ChosenRegistration {
  if (validator === pubkeyOf(SOLO) && what === "file") return { kind: "needs_keystore" };
  const summary = {
    sha256: "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08",
    validator,
    key: `0x${NEW_KEY}`,
    network: "Hoodi (chain ID 560048)",
    sweep_threshold: texts["wallet.key.sameThreshold"],
  };
  return { kind: "checked", summary };
}

export function followed(id: number, order: Order, stage: RequestStage, atMs: number): FollowedRequest {
  return at(
    {
      id,
      kind: order.kind,
      validator: pubkeyOf(order.validator),
      title: titleOf(order),
      at_ms: atMs,
      stage,
      text: "",
      until_ms: null,
      hash: null,
    },
    stage,
  );
}

/** Moves every request to its next stage. */
export function advanceRequests(world: World): void {
  world.stake = {
    ...world.stake,
    requests: world.stake.requests.map((one) => at(one, STAGES[STAGES.indexOf(one.stage) + 1] ?? one.stage)),
  };
}

function at(request: FollowedRequest, stage: RequestStage): FollowedRequest {
  const waits = stage === "accepted" || stage === "queued";
  const ofMove = waits
    ? "The beacon chain has accepted it. Keep the old validator running until its duties end."
    : "The stake has moved. You can withdraw anything above 32 ETH from the target validator.";
  const text = request.kind === "move" && (waits || stage === "done") ? ofMove : STAGE_TEXTS[stage];
  return { ...request, stage, text, until_ms: waits ? request.at_ms + 76 * HOUR_MS : null };
}

function pendingOf({ kind, until_ms: untilMs }: FollowedRequest): PendingChange[] {
  if (untilMs === null) return [];
  if (kind === "withdraw") return [{ text: "A withdrawal of 0.5 ETH is in the queue.", until_ms: untilMs }];
  const moves = [
    { text: "Its duties end.", until_ms: untilMs },
    { text: `Its stake moves to validator ${COMPOUNDING}.`, until_ms: untilMs + 27 * HOUR_MS },
  ];
  return kind === "move" ? moves : [];
}

function titleOf({ kind, validator, amount, target }: Order): string {
  const money = amountIn("hoodi", amount ?? ETH);
  return {
    deposit: `Deposit ${money} for validator ${validator}`,
    add: `Add ${money} to validator ${validator}`,
    compound: `Switch validator ${validator} to compounding`,
    withdraw: `Withdraw ${money} from validator ${validator}`,
    force_exit: `Exit validator ${validator}`,
    move: `Move validator ${validator} into validator ${target ?? ""}`,
    register_key: `Register a new key for validator ${validator}`,
    cancel_key: `Cancel the registration for validator ${validator}`,
  }[kind];
}

function effectsOf({ kind, validator, amount, target, proof }: Order): string[] {
  const money = amountIn("hoodi", amount ?? ETH);
  const shown = proof?.kind === "sender" ? `${ADDRESS.slice(0, 6)}…${ADDRESS.slice(-4)}` : ADDRESS;
  const [sender, permanent] = [`This transaction must be sent from ${shown}.`, "This is permanent."];
  const pays = [
    `${money} goes from your wallet to validator ${validator}. Deposits can't be reversed.`,
    proof?.kind === "pasted" ? "Any account can send this transaction." : sender,
    `The money will then belong to the withdrawal address ${shown}.`,
  ];
  return {
    deposit: pays,
    add: pays,
    compound: [
      "Rewards stay in the validator and earn rewards of their own. Nothing is paid out below 2048 ETH unless you withdraw it.",
      permanent,
      sender,
    ],
    withdraw: [
      `${money} goes from validator ${validator} to its withdrawal address ${ADDRESS}.`,
      "The validator can't exit until then.",
      sender,
    ],
    force_exit: [
      `Validator ${validator} exits. Its balance of 32.0041 ETH goes to its withdrawal address ${ADDRESS}.`,
      "Keep the validator running until its duties end, because missed duties are still penalized.",
      permanent,
      sender,
    ],
    move: [`Validator ${validator} exits, and 32 ETH moves to validator ${target ?? ""}.`, permanent, sender],
    register_key: [sender],
    cancel_key: [sender],
  }[kind];
}

function sheetOf(order: Order, warnings: string[], planRisks: string[]): TransactionSheet {
  const { kind, validator, amount, target } = order;
  const { from: sender, to: contract } = transactionOf(order, false);
  const money = amountIn("hoodi", amount ?? ETH);
  const wallet = { name: sender === null ? "Your wallet" : "Withdrawal address", address: sender };
  const own = { name: `Validator ${validator}`, address: null };
  const owner = { name: "Withdrawal address", address: ADDRESS };
  const payment = { amount: money, from: wallet, to: { name: "Deposit contract", address: contract } };
  const parts = {
    deposit: payment,
    add: payment,
    compound: { amount: null, from: wallet, to: { name: "Consolidation contract", address: contract } },
    withdraw: { amount: money, from: own, to: owner },
    force_exit: { amount: "32.0041 ETH", from: own, to: owner },
    move: { amount: "32 ETH", from: own, to: { name: `Validator ${target ?? ""}`, address: null } },
    register_key: { amount: null, from: wallet, to: { name: "Registration contract", address: contract } },
    cancel_key: { amount: null, from: wallet, to: wallet },
  }[kind];
  const staked = "The money is staked and belongs to the withdrawal address 0x5aAe…eAed.";
  const effect = {
    deposit: staked,
    add: staked,
    compound:
      "Rewards stay in the validator and earn rewards of their own. Nothing is paid out below 2048 ETH unless you withdraw it.",
    withdraw: "The validator keeps running with a smaller stake, and can't exit until the withdrawal is paid out.",
    force_exit:
      "The validator exits, and its balance goes to its withdrawal address. An exit also rules out keeping the validator through the Izar upgrade.",
    move: "The validator exits, and its stake moves to the other validator.",
    register_key: "At Izar, the validator switches to the new key instead of being exited.",
    cancel_key: "This uses the registration's nonce, so that it can no longer get into a block.",
  }[kind];
  const background = ["This is a regular account. Anyone with its key can take the stake."];
  return {
    ...parts,
    title: titleOf(order),
    effect,
    duration: "About 3 days",
    block_ms: 60_000,
    permanent: true,
    warnings:
      parts.from === own
        ? [...warnings, `Only the withdrawal address can send this. Connect the wallet that controls ${ADDRESS}.`]
        : warnings,
    background: [...background, ...planRisks],
  };
}

function transactionOf(order: Order, hasSafe: boolean): Transaction {
  const { kind, validator, amount, target } = order;
  const [pays, consolidates] = [kind === "deposit" || kind === "add", kind === "move" || kind === "compound"];
  const key = { digits: pubkeyOf(validator).slice(2), meaning: "Validator public key" };
  const last = consolidates
    ? { digits: pubkeyOf(target ?? validator).slice(2), meaning: "Target validator's public key" }
    : {
        digits: BigInt(amount ?? 0)
          .toString(16)
          .padStart(16, "0"),
        meaning: `Amount: ${amount ?? 0} Gwei`,
      };
  const transaction = {
    // The app writes this title from the data, which has keys in place of indexes.
    title: titleOf({ ...order, validator: pubkeyOf(validator), target: target === null ? null : pubkeyOf(target) }),
    chain_id: 560_048,
    from: order.proof?.kind === "pasted" ? null : ADDRESS,
    from_safe: hasSafe && !pays,
    to: pays ? DEPOSITS : consolidates ? CONSOLIDATIONS : WITHDRAWALS,
    value_wei: pays ? `${amount ?? ETH}000000000` : "1000000000",
    fee_unread: false,
    parts: pays ? [{ digits: "22895118", meaning: "Function: deposit" }, key] : [key, last],
  };
  if (kind === "cancel_key") return { ...transaction, to: ADDRESS, value_wei: "0", parts: [], nonce: 41 };
  if (kind !== "register_key") return transaction;
  return { ...transaction, to: REGISTRY, value_wei: "0", parts: [key, { digits: NEW_KEY, meaning: "New public key" }] };
}

function fileOf(validators: readonly string[]): PreparedFile {
  const deposits = validators.map((index) => ({ pubkey: pubkeyOf(index), amount: ETH, withdrawal_address: ADDRESS }));
  return {
    file: { path: `${FOLDER}/deposit-data-1eth.json`, hash: "", deposits },
    instructions: [
      "Open the launchpad for your network, choose to deposit with an existing file, and upload this one.",
    ],
    page: "https://hoodi.launchpad.ethereum.org",
  };
}

function refused(remedy: string): Failure {
  return new Failure({
    code: "value_refused",
    message: "Hearth can't prepare this transaction.",
    stake: "Nothing was sent. Your stake is unchanged.",
    remedy,
    details: null,
  });
}
