import type {
  BeginCeremonyRequest,
  ClusterChangeView,
  ClusterPlan,
  FormedCluster,
  Forming,
  FormingSeat,
  FormingStage,
  InviteReply,
  LinkCode,
  AssignSeatRequest,
  PlanChangeRequest,
  PlanClusterRequest,
  Reachability,
  SeatCheck,
  SeatCheckKind,
  SetDefinitionRequest,
  SetReachRequest,
  TakeSeatRequest,
  UiError,
} from "$api";

import { Failure } from "../backend";
import { sharing, WALLETS } from "./shared-stake";

/** State in which a fake lobby starts. */
export type FormingStart = {
  network?: string;
  organizer: boolean;
  stage: FormingStage;
  /** Whether the other operators do nothing. */
  held: boolean;
  /** Step at which the key ceremony stays. */
  step?: number;
  /** Whether the operators share the stake. */
  shares?: boolean;
  /** Whether the cluster takes over an existing validator. */
  splits?: boolean;
  problem?: string;
  /** Operators that did not respond in the key ceremony. */
  silent?: number[];
  /** Whether no friend can reach this node before the owner chooses a way. */
  unreachable?: boolean;
  /** Whether this participant has no internet connection, and never had a response. */
  offline?: boolean;
  /** Failed checks of this computer. */
  failed?: SeatCheckKind[];
  /** Existing cluster that is changed. */
  change?: ClusterChangeView;
};

const FRIENDS = ["Sam", "Maya", "Priya", "Tomás"];
const FOUND_HISTORY = {
  program: "Lighthouse",
  path: "/home/sam/.lighthouse/hoodi/validators/slashing_protection.sqlite",
  export: null,
};
const WORDS = ["anvil", "harbour", "lantern", "meadow", "quilt", "saffron"];
/** Further words, for a plan to which not every node contributed. */
const MORE_WORDS = ["bramble", "cobalt", "dolphin", "ferry", "gravel", "hammock"];
const HASH = "0x8c1f2f6e0d3b5a497f1e6c2d4b8a90e7f3c5d1b2a6e4987c0d5f3b1a2e6c4d80";
/** Time between two actions of the other operators. */
const BEAT_MS = 2_000;
const STEP_MS = 1_000;

/** Plan of every fake invitation. */
export const PLAN: ClusterPlan = {
  name: "Sunday hearth",
  network: "hoodi",
  network_known: true,
  real_money: false,
  operators: 4,
  threshold: 3,
  validators: 1,
  withdrawal_address: "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed",
  withdrawals: [{ address: "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed", validators: 1 }],
  fee_recipient: "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed",
  compounding: false,
  threshold_warning: null,
  address_warning: null,
  split: [],
};

const UNCHECKED =
  "To create a cluster for existing validators, you need a beacon node that shows them as active. Validator 0xa6a6…a6a6 was skipped. No beacon node is responding, so Hearth can't check the state of the chain.";
const SPLIT = [`0x${"a6".repeat(48)}`];

export const RELAY_LEARNS =
  "A relay can see your computers' IP addresses, which cluster they belong to, and when they connect. It can't read their messages.";
export const OPERATORS_SEE =
  "The other operators can see your node's version, alerts, checks and backup status. After a missed duty, they can also see the timing of each step.";
export const DIRECT: Reachability = {
  way: "direct",
  found: "Other nodes can reach you directly.",
  remedy: null,
  relay_learns: null,
  needs_relay: false,
};
const RELAYED: Reachability = {
  ...DIRECT,
  way: "relay",
  found: "Other nodes can reach you through a relay.",
  relay_learns: RELAY_LEARNS,
};
const ONE_HOME: Reachability = { ...DIRECT, way: "one_home", found: "Other nodes on your home network can reach you." };
const UNREACHABLE: Reachability = {
  way: "none",
  found: "Other nodes can't reach you yet: your router is behind another router (double NAT).",
  remedy: "Use a relay.",
  relay_learns: RELAY_LEARNS,
  needs_relay: true,
};
const OFFLINE: Reachability = {
  ...UNREACHABLE,
  found: "Other nodes can't reach you yet: the relay isn't responding.",
  remedy:
    "Check that the node's computer is online. If it is, a firewall may be blocking the relay. Allow Hearth through the firewall, or use another relay.",
  needs_relay: false,
};

const WEAK =
  "With a 2-of-4 threshold, two separate groups of 2 could sign conflicting messages and get the validators slashed. A threshold of 3 or more is safe.";

type Seat = { nickname: string; taken: boolean; agreed: boolean; ready: boolean; named: boolean; link: number };

/** Lobby whose other operators act shortly after this one. */
export class FakeForming {
  #plan: ClusterPlan | null = null;
  /** Existing cluster that is changed. */
  #change: ClusterChangeView | null = null;
  /** Numbers of the operators of a change, in the order of their seats. */
  #numbers: number[] = [];
  #me = 1;
  #record: string | null = null;
  #seats: Seat[] = [];
  #history: string | null = null;
  #begun: number | null = null;
  #problem: string | null = null;
  /** Operators that did not respond in the key ceremony. */
  #silent: number[] = [];
  #refused = false;
  #failed: SeatCheckKind[] = [];
  #formed: FormedCluster | null = null;
  #held = false;
  #heldStep: number | null = null;
  #reach = DIRECT;
  #next: number;

  constructor(
    readonly now: () => number,
    readonly addCluster: (isSplit: boolean) => FormedCluster,
    start: FormingStart | null,
  ) {
    this.#next = now();
    if (start !== null) this.#start(start);
    if (start?.network !== undefined) this.#plan = { ...PLAN, network: start.network };
    if (start?.splits === true) this.#plan = { ...PLAN, split: SPLIT };
    if (start?.shares === true) this.#plan = sharing(PLAN, { own_wallet: WALLETS[1] });
  }

  show(): { forming: Forming | null } {
    if (!this.#held) this.#advance();
    return { forming: this.#plan === null ? null : this.#view(this.#plan) };
  }

  /** The cluster as the window has last seen it. */
  current(): Forming | null {
    return this.#plan === null ? null : this.#view(this.#plan);
  }

  plan(request: PlanClusterRequest): { forming: Forming | null } {
    if (request.shared !== undefined) {
      this.#plan = sharing({ ...PLAN, name: request.name }, request.shared);
      this.#takeSeat(1, request.seat.nickname);
      return this.show();
    }
    if (!/^0x[0-9a-fA-F]{40}$/.test(request.withdrawal_address)) {
      throw refusal(
        "Invalid withdrawal address: it must be 0x followed by 40 hex digits, capitalized as your wallet shows them.",
        "withdrawal_address",
      );
    }
    if (!request.fee_recipient.startsWith("0x"))
      throw refusal("Invalid fee recipient: it must be 0x followed by 40 hex digits.", "fee_recipient");
    const operators = request.operators;
    const threshold = request.threshold ?? Math.ceil((operators * 2) / 3);
    const { name, network, validators, withdrawal_address, fee_recipient, compounding } = request;
    this.#record = null;
    this.#change = null;
    const withdrawals = [{ address: withdrawal_address, validators }];
    this.#plan = {
      ...PLAN,
      name,
      network,
      operators,
      threshold,
      validators,
      withdrawal_address,
      withdrawals,
      fee_recipient,
      compounding,
      split: request.split ?? [],
    };
    this.#takeSeat(1, request.seat.nickname);
    return this.show();
  }

  /** Plans the change of an existing cluster. */
  planChange(
    { leaving, joins, seat }: PlanChangeRequest,
    cluster: { id: string; name: string; seats: number },
  ): { forming: Forming | null } {
    const operators = cluster.seats - leaving.length + (joins ? 1 : 0);
    if (operators < 3)
      throw refusal(
        "At least 3 of the current operators must stay. If fewer are left, one of the others needs to restore a backup first.",
      );
    this.#record = null;
    this.#change = {
      cluster: cluster.id,
      leaving,
      effect: [],
      needs_contact: false,
      is_newcomer: false,
      shares_to_destroy: 2,
    };
    const others = Array.from({ length: cluster.seats }, (_, index) => index + 1).filter(
      (number) => number !== 2 && !leaving.includes(number),
    );
    this.#numbers = [2, ...others, ...(joins ? [leaving[0] ?? operators] : [])];
    this.#plan = { ...PLAN, name: cluster.name, operators };
    this.#takeSeat(1, seat.nickname);
    return this.show();
  }

  reach({ obol_relays, relay, one_home }: SetReachRequest): { forming: Forming | null } {
    if (obol_relays || relay !== null) this.#reach = RELAYED;
    else if (one_home === true) this.#reach = ONE_HOME;
    return this.show();
  }

  /** Creates a node record for a cluster planned elsewhere. */
  prepare(nickname: string): { forming: Forming | null } {
    this.#plan = { ...PLAN, name: "", operators: 0 };
    this.#record = RECORD;
    this.#takeSeat(2, nickname);
    return this.show();
  }

  define({ source }: SetDefinitionRequest): { forming: Forming | null } {
    if (source === "") return this.show();
    if (source.includes("other")) {
      throw refusal("Send your node record to the plan's author, then use their updated plan.");
    }
    this.#forgetProblem();
    const other = "0x52908400098527886E0F7030069857D2E4169EE7";
    const withdrawals = [
      { address: PLAN.withdrawal_address, validators: 3 },
      { address: other, validators: 1 },
    ];
    this.#plan = {
      ...PLAN,
      name: "Launchpad cluster",
      validators: 4,
      withdrawal_address: `${PLAN.withdrawal_address}, ${other}`,
      withdrawals,
    };
    const own = this.#seats[1]?.nickname ?? "Sam";
    const account = (index: number): string => `0x${String(index + 1).repeat(8)}`;
    this.#seats = Array.from({ length: 4 }, (_, index) => ({
      ...empty(),
      nickname: index === 1 ? own : account(index),
      taken: true,
      named: index !== 1,
    }));
    return this.show();
  }

  read(text: string): InviteReply {
    if (text.includes("join/5/")) return { ...this.read("hearth://join/1/friends"), link: text, plan: sharing(PLAN) };
    const data = /hearth:\/\/join\/1\/(\S+)|https:\/\/\S+#1\.(\S+)/.exec(text);
    const link = `hearth://join/1/${data?.[1] ?? data?.[2] ?? ""}`;
    if (data === null) {
      throw refusal("This isn't a Hearth invitation. Invitation links start with hearth://join/1/.");
    }
    const obstacle = link.includes("expired") ? "the invitation has expired. Ask the organizer for a new one" : null;
    let plan = link.includes("weak") ? { ...PLAN, threshold: 2, threshold_warning: WEAK } : PLAN;
    if (link.includes("split-of-three")) plan = { ...PLAN, operators: 3, threshold: 2, split: SPLIT };
    else if (link.includes("split")) plan = { ...PLAN, split: SPLIT };
    return {
      link,
      organiser: "Sam",
      plan,
      seat: 2,
      change: null,
      leaving: [],
      expires_ms: this.now() + 6 * 86_400_000,
      obstacle,
      relay_learns: RELAY_LEARNS,
      disk_bytes: 250_000_000_000,
    };
  }

  take({ link, seat, wallet }: TakeSeatRequest): { forming: Forming | null } {
    this.read(link);
    if (link.includes("unchecked")) throw refusal(UNCHECKED);
    this.#plan = wallet === undefined ? PLAN : sharing(PLAN, { own_wallet: wallet });
    this.#record = null;
    this.#takeSeat(2, seat.nickname);
    return this.show();
  }

  name({ seat, record, nickname }: AssignSeatRequest): { forming: Forming | null } {
    if (!record.trim().startsWith("enr:"))
      throw refusal("This isn't a valid node record (ENR): it must start with enr:.");
    this.#assign(seat, { nickname, taken: true, named: true });
    return this.show();
  }

  reopen(seat: number): { forming: Forming | null } {
    this.#assign(seat, { link: (this.#seats[seat - 1]?.link ?? 0) + 1 });
    return this.show();
  }

  agree(): { forming: Forming | null } {
    this.#own({ agreed: true });
    return this.show();
  }

  ready(ready: boolean): { forming: Forming | null } {
    this.#own({ ready });
    return this.show();
  }

  begin({ history }: BeginCeremonyRequest = {}): { forming: Forming | null } {
    this.#history = history ?? null;
    this.#begun = this.now();
    this.#forgetProblem();
    return this.show();
  }

  /** Writes nothing: there is no disk here. */
  save(): { forming: Forming | null } {
    return this.show();
  }

  leave(confirmed: boolean): { forming: Forming | null } {
    if (this.#begun !== null && this.#formed === null) {
      if (!confirmed) throw refusal("This will stop the key ceremony for all operators. Confirm to continue.");
      this.#fail("this operator stopped the key ceremony");
      return this.show();
    }
    if (!confirmed && this.#formed === null)
      throw refusal("This will give up your seat and cancel the invitations. Confirm to continue.");
    this.#plan = null;
    this.#formed = null;
    this.#begun = null;
    return this.show();
  }

  #start({ organizer, stage, held, step, problem, silent, unreachable, offline, failed, change }: FormingStart): void {
    this.#plan = PLAN;
    this.#change = change ?? null;
    this.#reach = offline === true ? OFFLINE : unreachable === true ? UNREACHABLE : RELAYED;
    this.#takeSeat(organizer ? 1 : 2, organizer ? "Sam" : "Maya");
    this.#held = held;
    this.#problem = problem ?? null;
    this.#silent = silent ?? [];
    this.#failed = failed ?? [];
    this.#refused = stage === "refused";
    const all = (change: Partial<Seat>): void => {
      this.#seats = this.#seats.map((seat, index) => ({
        ...seat,
        nickname: FRIENDS[index] ?? "",
        taken: true,
        ...change,
      }));
    };
    switch (stage) {
      case "inviting": {
        const [first, second, ...rest] = this.#seats;
        if (first !== undefined && second !== undefined)
          this.#seats = [first, { ...second, nickname: "Maya", taken: true }, ...rest];
        break;
      }
      case "agreeing":
        all({});
        this.#seats = this.#seats.map((seat, index) => ({ ...seat, agreed: index > 1 }));
        break;
      case "gathering":
        all({ agreed: true });
        this.#seats = this.#seats.map((seat, index) => ({ ...seat, ready: index > 1 && problem === undefined }));
        break;
      case "ceremony":
        all({ agreed: true, ready: true });
        this.#begun = this.now();
        this.#heldStep = step ?? 1;
        break;
      case "formed":
        all({ agreed: true, ready: true });
        this.#formed = this.addCluster(false);
        break;
      case "refused":
        break;
      case "defining":
        this.prepare("Maya");
        break;
    }
    if (offline === true) this.#seats = this.#seats.map(empty);
  }

  #takeSeat(me: number, nickname: string): void {
    this.#me = me;
    this.#held = false;
    this.#heldStep = null;
    this.#refused = false;
    this.#forgetProblem();
    this.#formed = null;
    this.#begun = null;
    this.#next = this.now() + BEAT_MS;
    const place = (index: number): Seat => {
      if (index === me - 1) return { ...empty(), nickname, taken: true };
      return index === 0 ? { ...empty(), nickname: "Sam", taken: true } : empty();
    };
    this.#seats = Array.from({ length: this.#plan?.operators ?? 4 }, (_, index) => place(index));
  }

  /** Gives a seat to another operator, or to none. All operators then compare the words again. */
  #assign(number: number, place: Partial<Seat>): void {
    // An earlier ceremony failed with other operators.
    this.#forgetProblem();
    this.#seats = this.#seats.map((seat, index) =>
      index === number - 1 ? { ...empty(), ...place } : { ...seat, agreed: false, ready: false },
    );
  }

  #forgetProblem(): void {
    this.#problem = null;
    this.#silent = [];
  }

  /** Lets the other operators act, one after the other. */
  #advance(): void {
    for (; this.#next <= this.now(); this.#next += BEAT_MS) {
      const free = this.#seats.findIndex((seat) => !seat.taken);
      const behind = this.#seats.findIndex(
        (seat, index) => index !== this.#me - 1 && !seat.named && !(seat.agreed && seat.ready),
      );
      const [one, change] =
        free >= 0
          ? [free, { taken: true, nickname: FRIENDS[free] ?? `Friend ${free + 1}` }]
          : [behind, this.#seats[behind]?.agreed === true ? { ready: true } : { agreed: true }];
      this.#seats = this.#seats.map((seat, index) => (index === one ? { ...seat, ...change } : seat));
    }
    const all = this.#seats.every((seat) => seat.named || seat.ready);
    if (this.#me !== 1 && this.#record === null && all && this.#begun === null && this.#formed === null)
      this.#begun = this.now();
    if (this.#begun !== null && this.#step() > 7 && this.#formed === null)
      this.#formed = this.addCluster((this.#plan?.split.length ?? 0) > 0);
  }

  #fail(why: string): void {
    this.#begun = null;
    this.#held = false;
    this.#problem = why;
    this.#seats = this.#seats.map((seat) => ({ ...seat, ready: false }));
  }

  #step(): number {
    return this.#heldStep ?? Math.floor((this.now() - (this.#begun ?? this.now())) / STEP_MS);
  }

  #own(change: Partial<Seat>): void {
    this.#seats = this.#seats.map((seat, index) => (index === this.#me - 1 ? { ...seat, ...change } : seat));
  }

  #stage(): FormingStage {
    if (this.#formed !== null) return "formed";
    if (this.#refused) return "refused";
    if (this.#begun !== null) return "ceremony";
    if (this.#record !== null && this.#plan?.name === "") return "defining";
    if (this.#seats.some((seat) => !seat.taken)) return "inviting";
    return this.#seats.every((seat) => seat.agreed || seat.named) ? "gathering" : "agreeing";
  }

  #view(plan: ClusterPlan): Forming {
    const stage = this.#stage();
    const agreed = stage !== "inviting" && stage !== "defining" && stage !== "refused";
    const step = stage === "ceremony" ? Math.min(this.#step(), 7) : null;
    return {
      stage,
      me: this.#me,
      record: this.#record,
      signed: this.#record !== null,
      plan,
      change: this.#change,
      definition_hash: agreed ? HASH : null,
      words: !agreed
        ? []
        : this.#record !== null || this.#seats.some((seat) => seat.named)
          ? [...WORDS, ...MORE_WORDS]
          : WORDS,
      seats: this.#seats.map((seat, index) => this.#seat(seat, index + 1, step)),
      connected: !this.#refused && this.#reach !== OFFLINE,
      addresses: ["192.168.1.20:3611"],
      reach: this.#reach,
      trouble: this.#problem,
      needs_keystores: false,
      ...((this.#plan?.split.length ?? 0) > 0 && {
        keys_to_remove: {
          folder: "/home/sam/.lighthouse/hoodi",
          validators: (this.#plan?.split ?? []).map((pubkey, at) => ({ pubkey, index: String(1_234_567 + at) })),
        },
        old_history: { found: FOUND_HISTORY, sent: this.#history },
      }),
      silent: this.#silent,
      step,
      saving: step === 6 ? [0, plan.validators] : null,
      formed: this.#formed,
      folder: "/home/sam/.local/share/hearth/clusters/5f3a9c1e",
    };
  }

  #seat(seat: Seat, number: number, step: number | null): FormingSeat {
    const { nickname, taken, agreed, ready, named } = seat;
    const invited = this.#me === 1 && number > 1 && !taken && this.#reach.way !== "none";
    const failed =
      number === this.#me ? this.#failed.filter((kind) => kind !== "reach" || this.#reach.way === "none") : [];
    const checks = taken && !named ? checksOf(number, failed) : [];
    return {
      number,
      operator: this.#numbers[number - 1] ?? null,
      nickname,
      named,
      taken,
      here: taken && (!named || step !== null),
      rtt_ms: taken && !named && step === null && (this.#me === 1) !== (number === 1) ? 20 + 9 * number : null,
      agreed,
      ready,
      version: taken && !named ? "hearth/0.1.0" : "",
      checks,
      step: step === null ? null : Math.max(0, step - (number === 3 ? 1 : 0)),
      page_link: null,
      ...(invited || (named && this.#me === 1)
        ? { charon_message: named ? "Run:\ncharon dkg" : "Run:\ncharon create enr" }
        : {}),
      link: invited ? `hearth://join/1/${`seat${number}v${seat.link}`.padEnd(420, "hEaRtHpHQ1z8Ka2_")}` : null,
      expires_ms: invited ? this.now() + 7 * 86_400_000 : null,
    };
  }
}

const RECORD = `enr:-${"HW4QEp-BLhP30tqTGFbR9n2PdUKWP9qc0zphIRmn8_jpm4BYkgekztXQaPA_znRW8RvNYHo0pUwyPEwUGGeZu26XlKAgmlkgnY0gmlwhH8AAAGJc2VjcDI1NmsxoQ"}`;

function empty(): Seat {
  return { nickname: "", taken: false, agreed: false, ready: false, named: false, link: 1 };
}

/** Results of failed checks. */
const FAILED: Record<SeatCheckKind, string> = {
  clock: "640 ms off from the organizer's clock",
  folder: "cannot write /home/sam/.local/share/hearth/clusters/5f3a9c1e: permission denied",
  disk: "12 MiB free",
  version: "running a version of Hearth that's too old. Update it to take this seat",
  reach: "isn't reachable, and neither is another operator, so the two can't connect. Forward a port or use a relay",
};

function checksOf(number: number, failed: readonly SeatCheckKind[]): SeatCheck[] {
  const clock: SeatCheck = { kind: "clock", good: true, detail: `${number * 3} ms off from the organizer's clock` };
  const rest: SeatCheck[] = [
    { kind: "folder", good: true, detail: "available and writable" },
    { kind: "disk", good: true, detail: "212 GiB free" },
    { kind: "reach", good: true, detail: `192.168.1.2${number}:3610` },
  ];
  const good = (number === 1 ? rest : [clock, ...rest]).filter(({ kind }) => !failed.includes(kind));
  return [...failed.map((kind) => ({ kind, good: false, detail: FAILED[kind] })), ...good];
}

export function refusal(remedy: string, field?: UiError["field"]): Failure {
  const error: UiError = {
    code: "value_refused",
    message: "Your input wasn't accepted.",
    stake: "Nothing was changed. The node is running as before.",
    remedy,
    details: null,
  };
  return new Failure(field === undefined ? error : { ...error, field });
}

/** Checkered square instead of a real QR code. */
export const CODE: LinkCode = {
  size: 29,
  path: Array.from({ length: 29 * 29 }, (_, at) => [at % 29, Math.floor(at / 29)] as const)
    .filter(([x, y]) => (x * 7 + y * 13 + ((x * y) % 5)) % 3 === 0 || (x < 7 && y < 7))
    .map(([x, y]) => `M${x} ${y}h1v1h-1z`)
    .join(""),
};
