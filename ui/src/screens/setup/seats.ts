import type { SeatKind } from "$api";

import type { SeatTaker } from "../../model/own-computers.svelte";

export { USUAL_SEATS } from "../../model/own-computers.svelte";

/** The cluster sizes that at least one of the protocols (Obol or SSV) supports. */
export const SIZES = [3, 4, 5, 6, 7, 10, 13];
/** Everyone who can take a seat. */
export const ALL_TAKERS: readonly SeatTaker[] = ["me", "friend", "own", "professional", "charon"];
/** Who can take a seat in a cluster without professionals. */
export const OWN_OR_FRIEND: readonly SeatTaker[] = ["me", "friend", "own"];

/** Who can take a seat, with the default first. Only the first seat can be this node's. */
export function takersAt(position: number, allowed = ALL_TAKERS): SeatTaker[] {
  return allowed.filter((taker) => (position === 0 ? taker === "me" || taker === "professional" : taker !== "me"));
}

/**
 * Parses a draft's comma-separated seats. If `size` adds seats, they go to friends, unless all seats so far are the
 * user's own computers.
 */
export function takersIn(kinds: string, size?: number, allowed = ALL_TAKERS): SeatTaker[] {
  const stored = kinds.split(",");
  const length = size ?? (SIZES.includes(stored.length) ? stored.length : 4);
  const added = stored.length > 1 && stored.slice(1).every((kind) => kind === "own") ? "own" : "friend";
  return Array.from({ length }, (_, position) => {
    const wanted = stored[position] ?? added;
    return takersAt(position, allowed).find((taker) => taker === wanted) ?? (position === 0 ? "me" : "friend");
  });
}

/** A draft's seats as the node knows them. To the node, another of the user's computers is a friend. */
export function seatsIn(kinds: string): SeatKind[] {
  return takersIn(kinds).map((taker) => (taker === "own" ? "friend" : taker));
}
