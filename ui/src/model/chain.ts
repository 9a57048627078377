import type { DutyMark, DutyRecord, Mark } from "$api";

/** Whether the duty was done for the validator at this position. Same rule as `DutyRecord::was_done` of hearth-api. */
export function wasDone({ kind, outcome, on_chain }: DutyRecord, position: number): boolean | null {
  if (outcome.kind === "waiting") return null;
  // The other operators have probably submitted the same signature.
  const isUnsent = outcome.kind === "missed" && outcome.stage === "submit" && kind !== "payload";
  const here = isUnsent ? null : outcome.kind === "sent";
  const delay = on_chain?.delays[position];
  if (on_chain === null || delay === undefined) return here;
  return delay !== null || on_chain.settled ? delay !== null : here;
}

/** Positions of one validator or of all. A duty with unknown validators has position 0. */
function positions({ validators }: DutyRecord, validator: string | null): number[] {
  if (validator !== null) return [validators.indexOf(validator)];
  return validators.length === 0 ? [0] : [...validators.keys()];
}

/** Largest known inclusion delay in slots. */
export function worstDelay(duty: DutyRecord, validator: string | null = null): number | null {
  const known = positions(duty, validator).flatMap((position) => duty.on_chain?.delays[position] ?? []);
  return known.length === 0 ? null : Math.max(...known);
}

/** Result of a duty, for one validator or for all. Same rule as `DutyRecord::mark` of hearth-api. */
export function markOf(duty: DutyRecord, validator: string | null = null): Mark {
  const each = positions(duty, validator).map((position) => wasDone(duty, position));
  if (each.includes(null)) return "waiting";
  if (each.includes(false)) return "missed";
  return (worstDelay(duty, validator) ?? 0) > (duty.on_chain?.best ?? Infinity) ? "late" : "done";
}

/** Inclusion of an attestation in blocks. */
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

/** Text that changes with every new result of the latest duties. */
export function fingerprint(strip: readonly DutyMark[]): string {
  return strip.map(({ slot, kind, mark, delay }) => `${slot} ${kind} ${mark} ${delay ?? ""}`).join();
}
