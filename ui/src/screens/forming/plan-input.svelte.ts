import type { App } from "../../model/app.svelte";
import { keepDraft } from "../../model/draft.svelte";
import { OwnSeatInput } from "./own-seat.svelte";
import { parseSeatNumbers } from "./plan-drafts";

/** What the user has entered in the form for planning a cluster. All kinds of plans share one saved draft. */
export class PlanInput {
  draft = $state({
    /** The current page of the form: "you", "cluster", "money" or "risks". */
    reached: "you",
    /** "start" if the user chose their name and the seats on separate screens before this form. */
    origin: "",
    /** The cluster's name. */
    name: "",
    /** The network that the user has chosen for new validators. */
    chosen: null as string | null,
    /** The number of operators. */
    size: "4",
    /** The stored form of `charonSeats`. */
    charon: "",
    validators: "1",
    /** The type of the validators: "plain" or "compounding". */
    kind: "plain",
    /** The withdrawal address. */
    withdrawal: "",
    /** The fee recipient, if it differs from the withdrawal address. */
    fees: "",
    /** The account that pays professional SSV operators. */
    account: "",
    /** Who provides the stake: "single", "shared", "safe" or "lido". */
    source: "single",
    /** The wallet of each member of a shared stake, one per line. */
    wallets: "",
    /** The contribution of each member of a shared stake, one per line. */
    parts: "",
  });
  readonly own: OwnSeatInput;
  readonly #app: App;
  readonly #forget: () => void;

  constructor(app: App) {
    this.#app = app;
    this.own = new OwnSeatInput(app);
    this.#forget = keepDraft(
      app,
      "plan",
      () => ({ ...this.draft }),
      (kept) => (this.draft = kept),
    );
  }

  /** The numbers of the seats for operators who run Charon. */
  get charonSeats(): number[] {
    return parseSeatNumbers(this.draft.charon);
  }

  get isPractice(): boolean {
    return this.#app.node.view?.node.practice === true;
  }

  /** The network that the node is on, or `null` if it's unknown or clusters can't be planned on it. */
  get followed(): string | null {
    const network = this.#app.node.view?.network?.name;
    return network !== undefined && this.own.canPlan(network) ? network : null;
  }

  get operators(): number {
    return Number(this.draft.size);
  }

  /** The number of validators that the user has entered, or 0 if it's invalid. */
  get validators(): number {
    const { validators } = this.draft;
    return /^\d{1,4}$/.test(validators.trim()) ? Number(validators) : 0;
  }

  /**
   * Returns the plan's network. Only plans with new validators pass `chosen`, to use another network than the node's.
   */
  network(chosen: string | null = null): string {
    return this.isPractice ? "practice" : (chosen ?? this.followed ?? "hoodi");
  }

  /** Deletes the drafts. Call this once the plan has been submitted. */
  forget(): void {
    this.#forget();
    this.own.forget();
  }
}
