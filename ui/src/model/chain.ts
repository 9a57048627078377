// Works out the result of a duty from what this node saw (`outcome`) and what the chain included (`on_chain`).
//
// A duty can cover several validators, and a "position" is an index into `duty.validators`. `on_chain.delays` has the
// inclusion delay at each position, or `null` if no block includes it. `on_chain.settled` means that these results are
// final. From the Gloas fork on, `on_chain.payload` says what became of a block's execution payload.

import type { DutyMark, DutyRecord, Mark, PayloadOnChain } from "$api";

/**
 * Whether the duty was done for the validator at this position, or `null` if that isn't known yet. The chain's result
 * wins once there is one.
 */
export function wasDone({ outcome, on_chain }: DutyRecord, position: number): boolean | null {
  if (outcome.kind === "waiting") return null;

  // If only this node's submission failed, the duty may have reached the chain anyway.
  const onlySubmitFailed = outcome.kind === "missed" && outcome.stage === "submit";
  const localResult = onlySubmitFailed ? null : outcome.kind === "sent";

  // A block isn't a success without its self-built payload, but it shows that a local failure wasn't the end of it.
  const payload = on_chain?.payload;
  if (payload?.included === null && !payload.from_builder) return localResult === true ? true : null;

  const delay = on_chain?.delays[position];
  if (on_chain === null || delay === undefined) return localResult;

  const isIncluded = delay !== null;
  return isIncluded || on_chain.settled ? isIncluded : localResult;
}

/** Returns the position of one validator, or all positions for `null`. If the validators are unknown, returns `[0]`. */
function positions({ validators }: DutyRecord, validator: string | null): number[] {
  if (validator !== null) return [validators.indexOf(validator)];
  return validators.length === 0 ? [0] : [...validators.keys()];
}

/** Largest known inclusion delay in slots. */
export function worstDelay(duty: DutyRecord, validator: string | null = null): number | null {
  const known = positions(duty, validator).flatMap((position) => duty.on_chain?.delays[position] ?? []);
  return known.length === 0 ? null : Math.max(...known);
}

/** Result of a duty, for one validator or for all. */
export function markOf(duty: DutyRecord, validator: string | null = null): Mark {
  const results = positions(duty, validator).map((position) => wasDone(duty, position));
  if (results.includes(null)) return "waiting";
  if (results.includes(false)) return "missed";

  // `best` is the shortest delay that was possible. It's more than 1 if the next slot had no block.
  return (worstDelay(duty, validator) ?? 0) > (duty.on_chain?.best ?? Infinity) ? "late" : "done";
}

/** Whether blocks have included an attestation, for all of its validators. */
export type ChainVerdict =
  | { kind: "unknown" }
  | { kind: "awaited" }
  | { kind: "included"; delay: number; late: boolean; best: number }
  | { kind: "partly"; found: number; all: number; settled: boolean }
  | { kind: "absent" };

export function chainVerdict(duty: DutyRecord): ChainVerdict {
  const { on_chain } = duty;
  if (on_chain === null) return { kind: "unknown" };
  const { delays, settled, best } = on_chain;
  const found = delays.filter((delay) => delay !== null);
  const delay = Math.max(...found);
  if (found.length === 0) return { kind: settled ? "absent" : "awaited" };
  if (found.length < delays.length) return { kind: "partly", found: found.length, all: delays.length, settled };
  return { kind: "included", delay, best: best ?? delay, late: delay > (best ?? delay) };
}

/** What became of the execution payload of a block that is on the chain. Only a lost one is a missed duty. */
export type PayloadVerdict = "awaited" | "included" | "lost" | "withheld";

export function payloadVerdict({ included, from_builder }: PayloadOnChain): PayloadVerdict {
  if (included === null) return "awaited";
  if (included) return "included";
  return from_builder ? "withheld" : "lost";
}

/** Whether the block is on the chain, but the payload that the operators built for it isn't. */
export function hasLostPayload({ on_chain }: DutyRecord): boolean {
  return on_chain?.payload !== undefined && payloadVerdict(on_chain.payload) === "lost";
}

/** Returns a string that changes whenever one of the latest duties gets a new result, for detecting changes. */
export function fingerprint(strip: readonly DutyMark[]): string {
  return strip.map(({ slot, kind, mark, delay }) => `${slot} ${kind} ${mark} ${delay ?? ""}`).join();
}
