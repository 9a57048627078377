import type { SeatTaker } from "./own-computers.svelte";

/** One operator's seat in the plan or invitation that's on the screen. */
export type PlannedSeat = { kind: SeatTaker; name?: string };

/**
 * The setup screens show the future cluster as a ring of seats. This holds the choices that the ring previews before
 * they've been sent to the node.
 */
export class Frame {
  planned = $state.raw<readonly PlannedSeat[] | null>(null);
  /** The invitation that was on the screen last, until its seat is taken. The user may leave it to get a beacon node. */
  invited = $state.raw<{ seats: readonly PlannedSeat[]; isSplit: boolean } | null>(null);
  /** The professional SSV operators that the user has selected so far. */
  professionals = $state.raw<readonly { operator: number; name: string }[]>([]);

  /** Shows these seats as long as the calling component exists. */
  preview(seats: () => readonly PlannedSeat[] | null): void {
    $effect(() => {
      this.planned = seats();
      return () => (this.planned = null);
    });
  }
}
