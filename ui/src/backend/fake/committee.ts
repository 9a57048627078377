import type {
  Committee,
  CommitteeAction,
  CommitteeReply,
  CommitteeRequest,
  CommitteeSeat,
  CommitteeTerms,
  PlanSeatsRequest,
  SeatKind,
  SeatPlan,
  SetupStep,
  SetupStepKind,
  SsvPrepared,
} from "$api";

import texts from "../../../messages/en.node.json";
import type { Clock } from "../../lib/clock";
import { needed } from "../../screens/forming/plan";
import { DIRECT, refusal } from "./forming";
import { step } from "./guide";
import { ssvSheet } from "./sheets";
import { operatorsOf, registrationOf } from "./ssv";
import { LISTED } from "./ssv-directory";
import { ssvOperator } from "./ssv-operator";
import { SOLO } from "./stake";
import { pubkeyOf, type World } from "./world";

const OWNER = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
const WORDS = ["amber", "bridge", "candle", "meadow", "pepper", "violin"];
/** Time until an invited friend arrives. */
const FRIEND_MS = 30_000;
/** Time of a block, and of a key ceremony. */
const WAIT_MS = 3_000;

export const TERMS: CommitteeTerms = {
  network: "hoodi",
  seats: ["me", "friend", "professional", "professional"],
  account: OWNER,
  withdrawal_address: OWNER,
  validators: 1,
  compounding: false,
  amount_eth: 32,
};

/** Actions in their order. `needs`: the kind of seat that the plan must have. */
const ACTIONS: { action: CommitteeAction; kind: SetupStepKind; text: string; needs?: SeatKind }[] = [
  { action: "create_key", kind: "operator_key", text: texts["checklist.key.create"], needs: "me" },
  { action: "test_key_backup", kind: "operator_key", text: texts["checklist.key.test"], needs: "me" },
  { action: "invite", kind: "invite", text: texts["checklist.invite"], needs: "friend" },
  { action: "compare_words", kind: "words", text: texts["step.words.open"], needs: "friend" },
  { action: "set_account", kind: "seats", text: texts["checklist.seat.account"], needs: "me" },
  { action: "register_operator", kind: "seats", text: texts["checklist.seat.register"], needs: "me" },
  { action: "admit_owner", kind: "seats", text: texts["checklist.seat.admit"], needs: "me" },
  { action: "choose", kind: "operators", text: texts["checklist.choose"] },
  { action: "begin", kind: "keys", text: texts["checklist.confirm"] },
  { action: "backup", kind: "backup", text: texts["checklist.backup"] },
  { action: "register", kind: "registration", text: texts["checklist.register"] },
  { action: "deposit", kind: "deposit", text: texts["checklist.deposit"].replace("{eth}", "32") },
];

export function planSeats({ seats }: PlanSeatsRequest): SeatPlan {
  const isSsv = seats.includes("professional");
  if (isSsv && ![4, 7, 10, 13].includes(seats.length))
    throw refusal("A cluster with professional SSV operators must have 4, 7, 10 or 13 seats.");
  const signers = needed(seats.length);
  return {
    protocol: isSsv ? "ssv" : "obol",
    needed: signers,
    cost: isSsv
      ? "You pay yearly fees to the professional operators and to SSV Network. Each home operator pays for two transactions and keeps a computer running. On mainnet, the fees are typically about 0.018 ETH a year per 32 ETH."
      : "There are no fees. Each home operator keeps a computer running.",
    trust: `Any ${signers} of the ${seats.length} operators can sign. Any ${2 * signers - seats.length} operators who collude can get the validator slashed.`,
    steps: [],
  };
}

/** Committee of a fake node, whose friends do their part without delay once they have arrived. */
export class FakeCommittee {
  #terms: CommitteeTerms | null = null;
  #invitedBy: string | null = null;
  #professionals: number[] = [];
  /** Whether a wallet can have the registration. */
  #isLocked = false;
  /** Time from which an action counts as done. */
  readonly #doneMs = new Map<CommitteeAction, number>();

  constructor(
    readonly world: World,
    readonly clock: Clock,
  ) {
    if (world.plansCommittee) this.#plan(TERMS, null);
  }

  ask(request: CommitteeRequest): CommitteeReply {
    switch (request.action) {
      case "plan":
        this.#plan(request.terms, null);
        break;
      case "join":
        this.#plan({ ...TERMS, seats: ["friend", "me", "professional", "professional"] }, "Sam");
        break;
      case "reopen":
        this.#finish("invite", FRIEND_MS);
        this.#doneMs.delete("compare_words");
        break;
      case "confirm_words":
        if (request.words.join() !== WORDS.join()) throw refusal("The words have changed.");
        this.#finish("compare_words");
        break;
      case "choose":
        this.#professionals = request.professionals.map(({ operator }) => operator);
        this.#finish("choose");
        this.#doneMs.delete("begin");
        this.#doneMs.delete("backup");
        break;
      case "begin":
        if (request.operators.length !== this.#terms?.seats.length) throw refusal("Confirm all operators.");
        this.#finish("begin", WAIT_MS);
        break;
      case "set_account":
      case "backup":
        this.#finish(request.action);
        break;
      case "cancel":
        this.#terms = null;
        break;
      case "quote": {
        const sheet = prepared(request.days)?.sheet;
        return { committee: this.#show(), prepared: null, ...(sheet && { quote: { days: request.days, sheet } }) };
      }
      case "prepare":
        this.#isLocked ||= request.days !== null;
        return { committee: this.#show(), prepared: prepared(request.days) };
      case "show":
      case "refresh":
        break;
    }
    return { committee: this.#show(), prepared: null };
  }

  unfinished(): Committee | null {
    const committee = this.#show();
    return committee?.finished === false ? committee : null;
  }

  /** Puts the transaction that is due into the next block. */
  includeTransaction(): void {
    const due = this.#show()?.due ?? null;
    if (due === "register_operator") this.world.ssvOperator = ssvOperator(901);
    if (due !== null) this.#finish(due, WAIT_MS);
  }

  #plan(terms: CommitteeTerms, invitedBy: string | null): void {
    this.#terms = terms;
    this.#invitedBy = invitedBy;
    this.#professionals = [];
    this.#doneMs.clear();
    this.#isLocked = false;
    this.#finish("invite", invitedBy === null ? FRIEND_MS : 0);
    if (invitedBy === null) this.#finish("set_account");
  }

  #finish(action: CommitteeAction, afterMs = 0): void {
    this.#doneMs.set(action, this.clock.now() + afterMs);
  }

  #isDone(action: CommitteeAction): boolean {
    if (action === "create_key") return this.world.ssvOperator !== null;
    if (action === "test_key_backup") return this.world.operatorKey.tested_ms !== null;
    return (this.#doneMs.get(action) ?? Infinity) <= this.clock.now();
  }

  #show(): Committee | null {
    const terms = this.#terms;
    if (terms === null) return null;
    const actions = ACTIONS.filter(({ needs }) => needs === undefined || terms.seats.includes(needs));
    const next = actions.find(({ action }) => !this.#isDone(action));
    const finished = (this.#doneMs.get("deposit") ?? Infinity) + WAIT_MS <= this.clock.now();
    const last = finished ? step("first_duty", "done") : step("first_duty", "running", texts["checklist.firstDuty"]);
    const current = next === undefined ? last : this.#step(next);
    const kinds = [...new Set<SetupStepKind>(["plan", ...actions.map(({ kind }) => kind), "first_duty"])];
    const at = kinds.indexOf(current.kind);
    const isOwner = this.#invitedBy === null;
    const isChosen = this.#isDone("choose");
    const hasKeys = this.#isDone("begin");

    return {
      terms,
      invited_by: this.#invitedBy,
      seats: terms.seats.map((kind, position) => this.#seat(kind, position, terms)),
      steps: kinds.map((kind, index) => (index === at ? current : step(kind, index < at ? "done" : "later"))),
      due: current.state === "open" ? (next?.action ?? null) : null,
      reach: isOwner && terms.seats.includes("friend") ? DIRECT : null,
      verdict: isChosen ? "The cluster can keep signing if any one client, provider or connection fails." : null,
      price: isChosen
        ? "Operator and network fees come to 0.101 ETH a year per 32 ETH. Expect rewards of about 0.89 ETH, assuming 36 million ETH is staked in total."
        : null,
      ...(isChosen && { yearly: { fees: "0.101", rewards: "0.89" } }),
      warnings: operatorsOf(this.#professionals).warnings,
      trouble: null,
      can_change: isOwner && !this.#isLocked && current.state !== "running",
      validators: hasKeys ? [pubkeyOf(SOLO)] : [],
      keyshares: hasKeys ? "/home/sam/.local/share/hearth/ceremony/keyshares.json" : null,
      cancel_warning: null,
      finished,
    };
  }

  #step({ action, kind, text, needs }: (typeof ACTIONS)[number]): SetupStep {
    const owner = this.#invitedBy;
    if (owner !== null && needs === undefined)
      return { ...step(kind, "waiting", `Waiting for ${owner} to take the next step.`), waiting_for: [owner] };
    const isCeremony = action === "begin" && this.#doneMs.has(action);
    return isCeremony ? step(kind, "running", texts["step.keys.running"]) : step(kind, "open", text);
  }

  #seat(kind: SeatKind, position: number, { seats }: CommitteeTerms): CommitteeSeat {
    const hired = this.#professionals[seats.slice(0, position).filter((one) => one === "professional").length];
    const isRegistered = this.#isDone(kind === "me" ? "register_operator" : "compare_words");
    const number = kind === "professional" ? hired : isRegistered ? 901 + position : undefined;
    const isFree = kind === "friend" && !this.#isDone("invite");
    const hasWords = kind === (this.#invitedBy === null ? "friend" : "me") && !isFree && !this.#isDone("compare_words");
    const listed = LISTED.find((one) => one.number === number)?.name ?? "";
    return {
      number: position + 1,
      kind,
      name: kind === "friend" && !isFree ? (this.#invitedBy ?? "Maya") : listed,
      operator: number === undefined ? null : { number, account: `0x${String(number).padStart(40, "0")}` },
      state: number === undefined ? "not ready" : "ready",
      ready: number !== undefined,
      link: isFree ? `hearth://join/4/seat${position + 1}` : null,
      words: hasWords ? WORDS : [],
    };
  }
}

/** Registration of validators for some days, or else a change of the own operator. */
function prepared(days: number | null): SsvPrepared | null {
  const shares = { owner: OWNER, operators: [], needed: 3, validators: [] };
  const { transaction } = registrationOf(shares, { days: days ?? 0, stake_eth: null });
  if (!transaction) return null;
  const due = days === null ? { ...transaction, title: "Change your operator", value_wei: "0" } : transaction;
  const effect =
    days === null
      ? "You only pay for gas."
      : `This covers the collateral and ${days} days of fees, starting at registration.`;
  return { transaction: due, effects: [effect], warnings: [], phrase: null, sheet: ssvSheet(due, effect) };
}
