import type { SeatKind } from "$api";

import { ALL_TAKERS, type SeatTaker } from "../../model/own-computers.svelte";

/** The cluster sizes that at least one of the protocols (Obol or SSV) supports. */
export const SIZES = [3, 4, 5, 6, 7, 10, 13];
/** Who can take a seat in a cluster without professionals. */
export const OWN_OR_FRIEND: readonly SeatTaker[] = ["me", "friend", "own"];

/** Who can take a seat, with the default first. Only the first seat can be this node's. */
export function takersAt(position: number, allowed = ALL_TAKERS): SeatTaker[] {
  return allowed.filter((taker) => (position === 0 ? taker === "me" || taker === "professional" : taker !== "me"));
}

/**
 * Fits a draft's seats to a cluster size and to the `allowed` takers. If `size` adds seats, they go to friends, unless
 * all seats so far are the user's own computers.
 */
export function fitTakers(drafted: readonly SeatTaker[], size?: number, allowed = ALL_TAKERS): SeatTaker[] {
  const length = size ?? (SIZES.includes(drafted.length) ? drafted.length : 4);
  const added = drafted.length > 1 && drafted.slice(1).every((taker) => taker === "own") ? "own" : "friend";
  return Array.from({ length }, (_, position) => {
    const wanted = drafted[position] ?? added;
    return takersAt(position, allowed).find((taker) => taker === wanted) ?? (position === 0 ? "me" : "friend");
  });
}

/** A draft's seats as the node knows them. To the node, another of the user's computers is a friend. */
export function seatsIn(drafted: readonly SeatTaker[]): SeatKind[] {
  return fitTakers(drafted).map((taker) => (taker === "own" ? "friend" : taker));
}
