<script lang="ts">
  import { arcs, places, tongues } from "./geometry";
  import type { Seat, Seating } from "./seats";

  /**
   * The fire in the middle of the operator ring, with one tongue of flame per operator, lit or unlit. Around it is a
   * gauge with one arc facing each seat, styled by the seat's level.
   *
   * `flame` is the cluster's health. If it's `dark` (not signing), the fire is crossed out, and if it's `ash`
   * (unknown), there are only embers.
   */
  let { flame, seats }: { flame: Seating["flame"]; seats: readonly Pick<Seat, "me" | "level">[] } = $props();

  const RADIUS = 84;
  /** The y coordinate of the bottom of the flames. */
  const BASE = 36;
  const operatorCount = $derived(seats.length);
  const litCount = $derived(seats.filter(({ level }) => level === "lit").length);
  const gaugeArcs = $derived(arcs(places(seats), RADIUS, Math.min(12, 70 / operatorCount)));
  // Light one tongue per lit seat, from the middle outward. Reversing the list draws the middle ones on top.
  const flames = $derived(
    tongues(operatorCount)
      .map((tongue, index) => ({ ...tongue, index }))
      .sort((a, b) => Math.abs(a.shift) - Math.abs(b.shift))
      .map((tongue, rankFromMiddle) => ({ ...tongue, lit: rankFromMiddle < litCount }))
      .reverse(),
  );

  /** Returns the SVG path of one tongue of flame, with its base at the origin. */
  function tongue(height: number, width: number): string {
    const [h, w] = [height, width];
    return (
      `M0 0C${-w} 0 ${-w * 1.35} ${-h * 0.3} ${-w * 0.95} ${-h * 0.5}` +
      `C${-w * 0.6} ${-h * 0.7} ${w * 0.1} ${-h * 0.76} ${w * 0.05} ${-h}` +
      `C${w * 0.75} ${-h * 0.8} ${w * 1.4} ${-h * 0.52} ${w * 1.15} ${-h * 0.26}C${w * 1.02} ${-h * 0.08} ${w * 0.6} 0 0 0z`
    );
  }

  const spread = $derived(Math.min(13, 40 / operatorCount));
  const width = $derived(Math.max(11, 25 - operatorCount * 1.6));
</script>

<g class="gauge">
  {#each gaugeArcs as piece, index (index)}<path d={piece} class={seats[index]?.level} />{/each}
</g>
<g class={["fire", { breathing: flame === "lit" }]}>
  {#if flame !== "dark" && flame !== "ash"}
    {#each flames as one (one.index)}
      <g transform="translate({one.shift * spread} {BASE}) rotate({one.lean})">
        <path class={["tongue", { unlit: !one.lit }]} d={tongue(86 * one.height, width)} />
        {#if one.lit}<path class="heart" d={tongue(42 * one.height, width * 0.5)} transform="translate(0 -5)" />{/if}
      </g>
    {/each}
  {:else if flame === "dark"}
    {#each flames as one (one.index)}
      <g transform="translate({one.shift * spread} {BASE}) rotate({one.lean})">
        <path class="tongue unlit" d={tongue(86 * one.height, width)} />
      </g>
    {/each}
    <path class="slash" d="M-40 -46L40 38" />
  {:else}
    <circle class="ember" cx="-26" cy="22" r="9" />
    <circle class="ember" cx="0" cy="14" r="9" />
    <circle class="ember" cx="26" cy="22" r="9" />
  {/if}
</g>
<path class="bed" d="M-34 {BASE + 8}H34" />

<style>
  .gauge path {
    fill: none;
    stroke: var(--ash);
    stroke-width: 2;
    stroke-dasharray: 1 6;
    stroke-linecap: round;
  }
  .gauge .taken {
    stroke: var(--border-strong);
    stroke-dasharray: none;
  }
  .gauge .agreed {
    stroke: var(--flame-inner);
    stroke-width: 6;
    stroke-dasharray: none;
  }
  .gauge .lit {
    stroke: var(--ember);
    stroke-width: 8;
    stroke-dasharray: none;
  }
  .tongue {
    fill: var(--flame-outer);
    stroke: var(--behind, var(--bg));
    stroke-width: 2;
    stroke-linejoin: round;
  }
  .unlit {
    fill: var(--behind, var(--bg));
    stroke: var(--ash);
    stroke-width: 1.5;
    stroke-dasharray: 3 3;
  }
  .heart {
    fill: var(--flame-inner);
  }
  .slash {
    stroke: var(--bad);
    stroke-width: 5;
    stroke-linecap: round;
  }
  .ember {
    fill: var(--ash);
  }
  .bed {
    stroke: var(--border-strong);
    stroke-width: 3;
    stroke-linecap: round;
  }
  .fire {
    transform-origin: 0 36px;
  }
  .breathing {
    /* Runs once. An endless animation would keep a processor core busy on computers without graphics acceleration. */
    animation: breathe 800ms ease-in-out;
  }
  @keyframes breathe {
    50% {
      transform: scale(1.03, 1.06);
    }
  }
</style>
