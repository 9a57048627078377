<script lang="ts">
  import type { Snippet } from "svelte";
  import TitleRegion from "./TitleRegion.svelte";

  /** The heading of a screen: its title, and optionally a one-sentence summary. */
  let {
    title,
    sentence,
    more,
    answers = false,
    children,
  }: {
    title: string;
    sentence?: string | undefined;
    /** A less prominent line below the sentence. */
    more?: string | null;
    /** Whether the sentence is the screen's main message. If so, it's emphasized instead of the title. */
    answers?: boolean;
    children?: Snippet;
  } = $props();
</script>

<div class={["head", { answers }]}>
  <div class="words">
    <TitleRegion {title}>{#snippet children(id)}<h1 {id} tabindex="-1">{title}</h1>{/snippet}</TitleRegion>
    {#if sentence !== undefined}
      <p class="sentence">{sentence}</p>
    {/if}
    {#if more !== undefined && more !== null}
      <p class="muted">{more}</p>
    {/if}
  </div>
  {@render children?.()}
</div>

<style>
  .head {
    display: flex;
    flex-wrap: wrap;
    align-items: flex-end;
    justify-content: space-between;
    gap: var(--space-4);
    margin-bottom: var(--space-4);
  }
  .words {
    display: grid;
    gap: var(--space-1);
    flex: 1 1 20rem;
    min-width: 0;
  }
  h1 {
    font-size: var(--size-5);
    overflow-wrap: anywhere;
  }
  h1:focus-visible {
    outline-offset: 6px;
  }
  .sentence {
    font-size: var(--size-3);
  }
  .answers h1 {
    color: var(--text-muted);
    font: inherit;
    font-weight: 600;
  }
  .answers .sentence {
    font-family: var(--font-head);
    font-size: var(--size-5);
    font-weight: 500;
    line-height: 1.25;
  }
</style>
