<script lang="ts">
  import type { Snippet } from "svelte";

  import Flame from "./Flame.svelte";
  import TitleRegion from "./TitleRegion.svelte";

  /** A banner that celebrates a milestone in the life of a validator, such as its first duty. */
  let {
    title,
    sentence,
    figure,
    level = 1,
    compact = false,
    children,
  }: {
    title: string;
    sentence?: string | undefined;
    /** Amount that the milestone is about. */
    figure?: string | undefined;
    /** The heading level. Use 2 on a page that already has a main heading. */
    level?: 1 | 2;
    /** Whether to use a smaller layout, which leaves room for a form below. */
    compact?: boolean;
    children?: Snippet;
  } = $props();

  /** Because of the capture group, `split` returns the addresses at the odd indices. */
  const ADDRESS = /(0x[0-9a-f]{40}\b\.?)/i;
  const RAY_ANGLES = Array.from({ length: 16 }, (_, index) => index * 22.5);
</script>

<div class={["moment", { compact }]}>
  <div class="emblem">
    <svg viewBox="-50 -50 100 100" aria-hidden="true">
      {#each RAY_ANGLES as angle, index (angle)}<path
          d="M0 -35V{index % 2 === 0 ? -48 : -41}"
          transform="rotate({angle})"
        />{/each}
    </svg>
    <Flame flame="lit" size={compact ? 34 : 56} />
  </div>
  <div class="head stack gap-2">
    <TitleRegion {title}>
      {#snippet children(id)}<svelte:element this={`h${level}`} class="title" {id} tabindex="-1">
          {title}
        </svelte:element>{/snippet}
    </TitleRegion>
    {#if figure !== undefined}<p class="figure">{figure}</p>{/if}
    {#if sentence !== undefined}<p class="sentence">
        {#each sentence.split(ADDRESS) as part, index (index)}{#if index % 2 === 1}<span class="address small">
              {part}
            </span>{:else}{part}{/if}{/each}
      </p>{/if}
  </div>
  {@render children?.()}
</div>

<style>
  .moment {
    display: flex;
    flex-direction: column;
    align-items: center;
    justify-content: center;
    gap: var(--space-4);
    padding: var(--space-5);
    border-radius: calc(2 * var(--radius-card));
    background: var(--ember-soft);
    text-align: center;
    overflow-wrap: anywhere;
    --behind: var(--ember-soft);
  }
  .compact {
    flex-direction: row;
    justify-content: start;
    padding: var(--space-3) var(--space-4);
    text-align: start;
  }
  .emblem {
    position: relative;
    display: grid;
    flex: none;
    place-items: center;
    width: 104px;
    aspect-ratio: 1;
  }
  .compact .emblem {
    width: 64px;
  }
  svg {
    position: absolute;
    inset: 0;
    stroke: var(--flame-outer);
    stroke-width: 2.5;
    stroke-linecap: round;
    animation: shine 700ms ease-out;
  }
  .title {
    font-size: var(--size-6);
  }
  .compact .title,
  .head:has(.figure) .title {
    font-size: var(--size-5);
  }
  .figure {
    max-width: none;
    color: var(--ember);
    font: 500 calc(var(--size-6) * 1.5) / 1.1 var(--font-head);
  }
  .moment:not(.compact) .sentence {
    font-size: var(--size-3);
    text-wrap: balance;
  }
  .address {
    display: inline-block;
  }
  @keyframes shine {
    from {
      opacity: 0;
      transform: scale(0.6) rotate(-20deg);
    }
  }
</style>
