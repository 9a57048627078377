<script lang="ts">
  import { arcs } from "../../components/ring/geometry";

  /**
   * A drawing of four key shares above the validator key, with a check mark if enough of them sign. It's hidden from
   * screen readers, because the text next to it says the same.
   */
  let {
    signing,
    lost = null,
  }: {
    /** Numbers of the operators that sign. */
    signing: readonly number[];
    /** Number of the operator whose share is lost. */
    lost?: number | null;
  } = $props();
  const OPERATORS = [1, 2, 3, 4];
  const THRESHOLD = 3;
  /** The center of the ring that stands for the validator key. */
  const KEY_CENTER = { x: 120, y: 98 };
  /** The ring's segments, one per operator. */
  const pieces = arcs(
    Array.from({ length: OPERATORS.length }, (_, index) => ({
      degrees: 90 + ((index + 0.5) * 360) / OPERATORS.length,
    })),
    20,
    16,
  );
  const shareX = (operator: number): number => 56 * operator - 20;
</script>

<svg viewBox="0 0 240 130" aria-hidden="true">
  {#each OPERATORS as operator (operator)}
    {const signs = $derived(signing.includes(operator))}
    {#if signs}<path class="line" d="M{shareX(operator)} 44L{KEY_CENTER.x} {KEY_CENTER.y - 26}" />{/if}
    <circle class={["share", signs && "lit", operator === lost && "lost"]} cx={shareX(operator)} cy="26" r="17" />
    <text x={shareX(operator)} y="26">{operator}</text>
  {/each}
  <g transform="translate({KEY_CENTER.x} {KEY_CENTER.y})">
    {#each pieces as piece, index (index)}<path
        class={["piece", signing.includes(index + 1) && "lit"]}
        d={piece}
      />{/each}
    {#if signing.length >= THRESHOLD}
      <path class="yes" d="M-8 0l5 6 11-12" />
    {:else if signing.length > 0}
      <path class="no" d="M-6-6l12 12M6-6L-6 6" />
    {/if}
  </g>
</svg>

<style>
  svg {
    display: block;
    width: 100%;
    max-width: 17rem;
  }
  .share {
    fill: var(--surface);
    stroke: var(--border-strong);
    stroke-width: 2;
  }
  .share.lit {
    fill: var(--ember-soft);
    stroke: var(--ember);
  }
  .lost {
    stroke: var(--ash);
    stroke-dasharray: 3 4;
  }
  text {
    fill: var(--text);
    font-size: 15px;
    font-weight: 600;
    text-anchor: middle;
    dominant-baseline: central;
  }
  .line {
    stroke: var(--ember);
    stroke-width: 2;
  }
  .piece {
    fill: none;
    stroke: var(--border-strong);
    stroke-width: 2;
    stroke-dasharray: 2 4;
  }
  .piece.lit {
    stroke: var(--ember);
    stroke-width: 7;
    stroke-dasharray: none;
  }
  .yes,
  .no {
    fill: none;
    stroke: var(--ok);
    stroke-width: 3.5;
    stroke-linecap: round;
    stroke-linejoin: round;
  }
  .no {
    stroke: var(--bad);
  }
</style>
