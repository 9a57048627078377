// Passes the seats for operators who run Charon from screen to screen: from the choice of seats to the plan form, and
// from there to the invitations. They're saved in drafts, so that they survive closing the app.

import type { SeatKind } from "$api";

import type { App } from "../../model/app.svelte";
import { amendDraft, readDraft } from "../../model/draft.svelte";

/** Fills in the plan form's size and Charon seats. */
export function draftPlanFor(app: App, seats: readonly SeatKind[]): void {
  const charonSeats = seats.flatMap((kind, position) => (kind === "charon" ? position + 1 : []));
  amendDraft(app, "plan", { size: String(seats.length), charon: charonSeats.join() });
}

/** Saves the numbers of a submitted plan's Charon seats. */
export function saveCharonSeats(app: App, numbers: readonly number[]): void {
  amendDraft(app, "lobby", { charon: numbers.join() });
}

export function savedCharonSeats(app: App): number[] {
  return parseSeatNumbers(readDraft(app, "lobby", { charon: "" }).charon);
}

/** Parses a draft's field that holds seat numbers, separated by commas. */
export function parseSeatNumbers(stored: string): number[] {
  return stored === "" ? [] : stored.split(",").map(Number);
}
