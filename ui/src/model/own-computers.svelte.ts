// Tracks which seats of a cluster are the user's own computers. Only the app knows this: to a node, such a seat is like
// a friend's. It changes texts and advice, and must never be used to skip a check.

import type { ClusterPlan, ClusterView, Forming, InviteReply, SeatKind } from "$api";

import { hasText, t, type MessageKey, type Words } from "../lib/messages";
import type { Route } from "../lib/router";
import type { App } from "./app.svelte";
import { amendDraft, readDraft } from "./draft.svelte";
import type { PageStorage } from "./storage";

/** Who takes a seat. "own" is one of the user's other computers. */
export type SeatTaker = SeatKind | "own";

/** Everyone who can take a seat. */
export const ALL_TAKERS: readonly SeatTaker[] = ["me", "friend", "own", "professional", "charon"];

/** Who takes each seat before the user has chosen anything. */
const DEFAULT_TAKERS: readonly SeatTaker[] = ["me", "friend", "friend", "friend"];

type Plan = Pick<ClusterPlan, "name" | "network" | "operators" | "withdrawal_address">;

/** A submitted plan with the user's seats, including the first. `cluster` is its id, once the app has seen it. */
type Marked = Plan & {
  seats: number[];
  cluster: string | null;
  /** The node on whose page the user marked the seats. */
  markedOn: NodeName;
  /** The nodes that have reported that the plan became `cluster`. */
  confirmedBy?: NodeName[];
  /** The node on whose page the user took each seat, by the seat's number. */
  takenOn?: Record<number, NodeName>;
};

/** The name of a node's server, or `null` for the local node. */
type NodeName = string | null;

const STORAGE_KEY = "hearth.own-computers";
const DRAFTING_ROUTES: readonly Route["name"][] = ["start", "plan", "existing"];

/** The user's seats in every plan that they've submitted from this app, whichever node the window shows. */
export class OwnSeats {
  #marked = $state.raw<Marked[]>([]);

  constructor(
    readonly storage: PageStorage,
    readonly node: NodeName = null,
  ) {
    this.#marked = parseMarked(storage.getItem(STORAGE_KEY));
  }

  /** Records that the organizer's seat and `others` are the user's. This replaces an abandoned plan of that name. */
  mark({ name, network, operators, withdrawal_address }: Plan, others: readonly number[]): void {
    const kept = this.#marked.filter((marked) => marked.cluster !== null || marked.name !== name);
    const seats = [1, ...others.filter((seat) => seat <= operators)];
    const added = { name, network, operators, withdrawal_address, seats, cluster: null, markedOn: this.node };
    this.#save(seats.length > 1 ? [...kept, added] : kept);
  }

  /** Records that this node has taken one of the user's seats. */
  markTaken(plan: Plan, seat: number): void {
    const marked = this.#find(plan, null);
    if (marked?.seats.includes(seat) !== true) return;
    const others = Object.entries(marked.takenOn ?? {}).filter(([, node]) => node !== this.node);
    const takenOn = { ...Object.fromEntries(others), [seat]: this.node };
    this.#save(this.#marked.map((one) => (one === marked ? { ...one, takenOn } : one)));
  }

  /** The node that took a seat of a plan, or of the cluster with this id. `undefined` if it wasn't done in this app. */
  nodeIn(planOrCluster: Plan | string, seat: number): NodeName | undefined {
    const marked =
      typeof planOrCluster === "string"
        ? this.#marked.find((one) => one.cluster === planOrCluster)
        : this.#find(planOrCluster, null);
    if (marked === undefined) return undefined;
    const { markedOn, takenOn = {} } = marked;
    // Seats are marked on the organizer's node, unless the user claimed an invitation in another computer's app.
    return seat === 1 && !Object.values(takenOn).includes(markedOn) ? markedOn : takenOn[seat];
  }

  /** Records which cluster a plan has become. */
  markFormed(plan: Plan, cluster: string): void {
    const marked = this.#find(plan, cluster) ?? this.#find(plan, null);
    if (marked === undefined || this.#isConfirmed(marked)) return;
    const confirmedBy = [...(marked.confirmedBy ?? []), this.node];
    this.#save(this.#marked.map((one) => (one === marked ? { ...one, cluster, confirmedBy } : one)));
  }

  /** Forgets a plan that this node has left, unless it was marked on another node, where it continues. */
  forget(plan: Plan): void {
    const pending = this.#find(plan, null);
    if (pending?.markedOn === this.node) this.#save(this.#marked.filter((one) => one !== pending));
  }

  /** The user's seats in a plan in which they have seat `me`. */
  inPlan(plan: Plan, me: number, cluster?: string): number[] {
    const marked = this.#marked.find((one) => one.cluster === cluster) ?? this.#find(plan, null);
    return marked?.seats.includes(me) === true ? marked.seats : [me];
  }

  /** The user's seats in a cluster that has its keys. Empty if none are marked. This may be a guess. */
  inCluster({ id, name, seats }: Pick<ClusterView, "id" | "name" | "seats">): number[] {
    // The app may have been closed when the key ceremony ended, so that it never saw the id.
    const marked =
      this.#marked.find((one) => one.cluster === id && (one.name === name || this.#isConfirmed(one))) ??
      this.#marked.find((one) => one.cluster === null && one.name === name && one.operators === seats.length);
    return marked?.seats ?? [];
  }

  /** Like `inCluster`, but only if this node has itself reported that the user's plan became this cluster. */
  confirmedIn({ id }: Pick<ClusterView, "id">): number[] {
    return this.#marked.find((one) => one.cluster === id && this.#isConfirmed(one))?.seats ?? [];
  }

  #isConfirmed({ confirmedBy }: Marked): boolean {
    return Array.isArray(confirmedBy) && confirmedBy.includes(this.node);
  }

  #find(plan: Plan, cluster: string | null): Marked | undefined {
    return this.#marked.find(
      (marked) =>
        marked.cluster === cluster &&
        marked.name === plan.name &&
        marked.network === plan.network &&
        marked.operators === plan.operators &&
        marked.withdrawal_address === plan.withdrawal_address,
    );
  }

  #save(marked: Marked[]): void {
    this.#marked = marked;
    this.storage.setItem(STORAGE_KEY, JSON.stringify(marked));
  }
}

function parseMarked(text: string | null): Marked[] {
  try {
    const found = JSON.parse(text ?? "[]") as Marked[];
    return found.filter(({ seats }) => Array.isArray(seats) && seats.every(Number.isInteger));
  } catch {
    return [];
  }
}

/** Parses the seats of a stored draft. A draft's fields are strings, so the seats are separated by commas there. */
export function parseTakers(stored: string | null): readonly SeatTaker[] {
  if (stored === null) return DEFAULT_TAKERS;
  return stored.split(",").map((name) => ALL_TAKERS.find((taker) => taker === name) ?? "friend");
}

/** The user's own computers in the plan, invitation or cluster that's on the screen. */
export class OwnComputers {
  readonly seats: OwnSeats;
  /** The invitation that the Join page is showing, if any. */
  invite = $state.raw<InviteReply | null>(null);
  /** The beacon node URL that the user last typed for a seat's command. It may hold an API key, so it isn't stored. */
  beaconUrl = $state("");
  readonly #app: App;
  /** The latest choice since the page loaded. Until there is one, the stored draft applies. */
  #takers = $state.raw<readonly SeatTaker[] | null>(null);

  constructor(app: App, node: NodeName) {
    this.#app = app;
    this.seats = new OwnSeats(app.commonStorage, node);
  }

  /** Who takes each seat of the draft plan. */
  get takers(): readonly SeatTaker[] {
    return this.#takers ?? parseTakers(readDraft(this.#app, "seats", { kinds: null as string | null }).kinds);
  }

  set takers(takers: readonly SeatTaker[]) {
    this.#takers = takers;
    amendDraft(this.#app, "seats", { kinds: takers.join() });
  }

  /** The numbers of the seats in the draft plan that are the user's other computers. */
  get planned(): number[] {
    return this.takers.flatMap((taker, position) => (taker === "own" && position > 0 ? position + 1 : []));
  }

  /**
   * How many seats are the user's, including this node's: in the plan that's being drafted, or else in the invitation,
   * the cluster that's being formed, or the cluster on the screen. This is 1 if none are marked.
   */
  get count(): number {
    return this.#shown.own;
  }

  /** Who has the other seats: only `friends`, only the user's `own` computers, or both. */
  get company(): "friends" | "mixed" | "own" {
    const { own, all } = this.#shown;
    if (own <= 1) return "friends";
    return own < all ? "mixed" : "own";
  }

  /** Like `t`, but uses the variant `KEY.own` or `KEY.mixed` if the catalog has one for the current `company`. */
  readonly t = (key: MessageKey, words: Words = {}): string => {
    const variant = `${key}.${this.company}`;
    return t(hasText(variant) ? (variant as MessageKey) : key, words);
  };

  get #shown(): { own: number; all: number } {
    const { router, newCluster, node } = this.#app;
    const { route } = router;
    if (this.invite !== null) return { own: this.inInvite(this.invite).length, all: this.invite.plan.operators };
    if (DRAFTING_ROUTES.includes(route.name) && newCluster.unfinished === null) {
      return { own: this.planned.length + 1, all: this.takers.length };
    }

    const named = "cluster" in route ? route.cluster : null;
    const forming = route.name === "forming" ? newCluster.forming : newCluster.unfinished;
    if (named === null && forming) return { own: this.inForming(forming).length, all: forming.plan.operators };
    const cluster = node.chosen(named);
    return cluster === null ? { own: 1, all: 1 } : { own: this.countIn(cluster), all: cluster.seats.length };
  }

  /** How many of a cluster's seats are the user's, including this node's. */
  countIn(cluster: Pick<ClusterView, "id" | "name" | "seats">): number {
    return Math.max(1, this.seats.inCluster(cluster).length);
  }

  /** The numbers of the user's seats in a new cluster, including this node's. A change of operators has no marks. */
  inForming({ plan, me, change, formed }: Forming): number[] {
    return change ? [me] : this.seats.inPlan(plan, me, formed?.cluster);
  }

  /** The numbers of the user's seats in the cluster that an invitation is for, including the offered one. */
  inInvite({ plan, seat, change }: InviteReply): number[] {
    return change ? [seat] : this.seats.inPlan(plan, seat);
  }
}
