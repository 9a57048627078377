<script lang="ts">
  import { t } from "../../lib/messages";
  import { places } from "./geometry";
  import Hearth from "./Hearth.svelte";
  import RingSeat from "./RingSeat.svelte";
  import type { Seating } from "./seats";

  /**
   * Draws a cluster as a ring of seats, one per operator, around a fire that shows its health. Fills the parent's
   * width.
   */
  let { seating }: { seating: Seating } = $props();
  const { seats, needed, needsAll, flame, sentence } = $derived(seating);

  const SIZE = 440;
  const RING_RADIUS = 152;
  /** With more seats than this, there's only room to label the user's own. */
  const MAX_NAMED_SEATS = 7;
  /**
   * The number of characters that fit on one line of a seat's state. If the user's own state wraps, the ring needs a
   * larger bottom margin.
   */
  const STATE_LINE_LENGTH = 12;
  const spots = $derived(places(seats));
  /** Converts a coordinate from -1 to 1 into a CSS position within the ring. */
  const percent = (place: number): string => `${50 + (100 * place * RING_RADIUS) / SIZE}%`;
</script>

<div
  class={[
    "ring",
    { low: seats.some(({ me, state, hidesState }) => me && hidesState !== true && state.length > STATE_LINE_LENGTH) },
  ]}
  role="group"
  aria-label={t("operators.title")}
>
  <svg viewBox="{-SIZE / 2} {-SIZE / 2} {SIZE} {SIZE}" aria-hidden="true">
    <circle r={RING_RADIUS} />
    <Hearth {flame} {seats} />
  </svg>
  <ul>
    {#each seats as seat, index (seat.number)}
      {const spot = $derived(spots[index])}
      {#if spot !== undefined}
        <li style:left={percent(spot.x)} style:top={percent(spot.y)}>
          <RingSeat {seat} upper={spot.upper} isNamed={seats.length <= MAX_NAMED_SEATS || seat.me} />
        </li>
      {/if}
    {/each}
  </ul>
</div>
<p class="lead online">{sentence}</p>
{#if needsAll !== true}<p class="small muted">{t("ring.needed", { needed })}</p>{/if}

<style>
  .ring {
    position: relative;
    container-type: inline-size;
    /* The labels of the top and bottom seats extend beyond the drawing. */
    margin-block: var(--space-3) var(--space-5);
  }
  .low {
    margin-bottom: 2.75rem;
  }
  svg {
    display: block;
    width: 100%;
  }
  circle {
    fill: none;
    stroke: var(--border);
    stroke-width: 1.5;
  }
  li {
    position: absolute;
    width: 1px;
    height: 1px;
  }
  p {
    max-width: none;
    text-align: center;
    text-wrap: balance;
  }
</style>
