import type { SeatKind } from "$api";

/** Numbers of seats that at least one protocol accepts. */
export const SIZES = [3, 4, 5, 6, 7, 10, 13];
/** Draft of a plan by seats, before any choice. */
export const USUAL_SEATS = { kinds: "me,friend,friend,friend" };

/** Kinds that a seat offers, the usual one first. This computer can have one seat, which is the first. */
export function kindsAt(position: number): [SeatKind, ...SeatKind[]] {
  return position === 0 ? ["me", "professional"] : ["friend", "professional", "charon"];
}

/** Seats of a draft. With a `size`, friends take the added seats. */
export function seatsIn(kinds: string, size?: number): SeatKind[] {
  const stored = kinds.split(",");
  const length = size ?? (SIZES.includes(stored.length) ? stored.length : 4);
  return Array.from({ length }, (_, position) => {
    const offered = kindsAt(position);
    return offered.find((kind) => kind === stored[position]) ?? offered[0];
  });
}
