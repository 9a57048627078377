import type { ExitReply, ExitRequest } from "$api";

import texts from "../../../messages/en.node.json";
import type { Clock } from "../../lib/clock";
import { Failure } from "../backend";
import { pubkeyOf, type FakeCluster } from "./world";

const THINKING_MS = 600_000;
/** Time until the fake chain includes a submitted exit. */
const EPOCH_MS = 384_000;

/** Exits that the owner of a fake node signs; see exit.rs of hearth-api. */
export class FakeExits {
  #asked: { about: string; nonce: string; untilMs: number } | null = null;
  #nonces = 0;

  constructor(readonly clock: Clock) {}

  exit(cluster: FakeCluster | undefined, { validators, nonce }: ExitRequest): ExitReply {
    const known = cluster?.validators.filter((index) => validators.includes(pubkeyOf(index))) ?? [];
    if (cluster === undefined || known.length === 0 || known.length < validators.length)
      throw refusal("Choose validators that belong to this cluster.");
    const about = validators.join();
    if (nonce === null) {
      this.#asked = { about, nonce: `nonce ${++this.#nonces}`, untilMs: this.clock.now() + THINKING_MS };
      return { agreed: false, nonce: this.#asked.nonce, warnings: safeWarnings(cluster) };
    }
    const asked = this.#asked;
    this.#asked = null;
    if (asked?.nonce !== nonce || asked.about !== about || this.clock.now() >= asked.untilMs) {
      throw refusal("The confirmation has expired. Review the consequences and confirm again.");
    }
    const me = cluster.seats.find((seat) => seat.me)?.number ?? 0;
    for (const index of known) {
      signExit(cluster, index, me);
      if (cluster.exits.get(index)?.stage === "released") this.#submit(cluster, index);
    }
    return { agreed: true, nonce: null };
  }

  #submit(cluster: FakeCluster, index: string): void {
    this.clock.after(EPOCH_MS, () => {
      const exit = cluster.exits.get(index);
      if (exit !== undefined) cluster.exits.set(index, { ...exit, stage: "on_chain" });
    });
  }
}

/** The warnings about a shared stake's Safe that come with every kind of exit. */
export function safeWarnings(cluster: FakeCluster | undefined): string[] {
  if (cluster?.shared?.view().obstacle?.kind !== "changed") return [];
  const change = `${texts["shared.safeChange.owners"]} ${texts["shared.safeChange.threshold"]}`;
  return [texts["shared.caution.exitIntoChangedSafe"].replace("{change}", change)];
}

/** Adds an operator's signature to an exit. */
export function signExit(cluster: FakeCluster, index: string, operator: number): void {
  const before = cluster.exits.get(index)?.operators ?? [];
  const operators = [...new Set([...before, operator])].sort((a, b) => a - b);
  const stage = operators.length < cluster.needed ? "agreeing" : "released";
  cluster.exits.set(index, { operators, stage, refusal: null });
}

function refusal(remedy: string): Failure {
  const [message, stake] = ["Your input wasn't accepted.", "Nothing was changed. The node is running as before."];
  return new Failure({ code: "value_refused", message, stake, remedy, details: null });
}
