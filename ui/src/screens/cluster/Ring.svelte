<script lang="ts">
  import type { ClusterView, HealthState } from "$api";

  import { t } from "../../lib/messages";
  import { places } from "../../model/ring";
  import Hearth from "./Hearth.svelte";
  import RingSeat from "./RingSeat.svelte";

  let { cluster, flame, stale }: { cluster: ClusterView; flame: HealthState; stale: boolean } = $props();

  const WIDTH = 520;
  const HEIGHT = 440;
  const CENTER = { x: WIDTH / 2, y: 222 };
  const REACH = { x: 196, y: 148 };

  const spots = $derived(
    places(cluster.seats).map(({ x, y, upper }) => ({
      x: CENTER.x + x * REACH.x,
      y: CENTER.y + y * REACH.y,
      upper,
    })),
  );
  const seats = $derived(
    cluster.seats.map((seat) => (stale ? { ...seat, state: "unknown" as const, rtt_ms: null } : seat)),
  );

  /** Visible part of the line between a seat and the fire. */
  function line(spot: { x: number; y: number }): string {
    const [dx, dy] = [CENTER.x - spot.x, CENTER.y - spot.y];
    const length = Math.hypot(dx, dy);
    const at = (distance: number): string =>
      `${spot.x + (dx / length) * distance} ${spot.y + (dy / length) * distance}`;
    return `M${at(38)}L${at(length - 92)}`;
  }
</script>

<div class="ring" role="group" aria-label={t("operators.title")}>
  <svg viewBox="0 0 {WIDTH} {HEIGHT}" aria-hidden="true">
    <ellipse class="orbit" cx={CENTER.x} cy={CENTER.y} rx={REACH.x} ry={REACH.y} />
    {#each seats as seat, index (seat.number)}
      {@const spot = spots[index]}
      {#if spot !== undefined}
        <path d={line(spot)} class:broken={seat.state === "dark" || seat.state === "unknown"} />
      {/if}
    {/each}
    <g transform="translate({CENTER.x} {CENTER.y})">
      <Hearth {flame} states={seats.map((seat) => seat.state)} needed={cluster.needed} />
    </g>
  </svg>
  {#each seats as seat, index (seat.number)}
    {@const spot = spots[index]}
    {#if spot !== undefined}
      <div class="spot" style:left="{(spot.x / WIDTH) * 100}%" style:top="{(spot.y / HEIGHT) * 100}%">
        <RingSeat {seat} cluster={cluster.id} upper={spot.upper} />
      </div>
    {/if}
  {/each}
</div>

<style>
  .ring {
    position: relative;
    width: 100%;
    max-width: 22rem;
    /* The names above the upper seats need space. */
    margin: var(--space-4) auto 0;
  }
  svg {
    display: block;
    width: 100%;
  }
  .orbit {
    fill: none;
    stroke: var(--border);
    stroke-width: 1;
  }
  path {
    stroke: var(--border-strong);
    stroke-width: 1.5;
  }
  .broken {
    stroke: var(--ash);
    stroke-dasharray: 2 6;
    stroke-linecap: round;
  }
  .spot {
    position: absolute;
    width: 0;
    height: 0;
  }
</style>
