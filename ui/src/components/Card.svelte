<script lang="ts">
  import type { Snippet } from "svelte";

  import Fold from "./Fold.svelte";
  import { useFoldList } from "./folds";

  /**
   * A section of a screen. The main section is drawn in a box, and secondary ones are `quiet`. Inside `<Folds>`, a card
   * with a title becomes a collapsible row instead.
   */
  let {
    title,
    aside,
    flush = false,
    quiet = false,
    value,
    opens = false,
    children,
  }: {
    title?: string | undefined;
    /** Content to show next to the title. */
    aside?: Snippet;
    /** Whether the content reaches the left and right edges, without padding. */
    flush?: boolean;
    /** Whether to draw the card without a box. */
    quiet?: boolean;
    /** Inside `<Folds>`: a summary, such as the current setting, to show while the card is collapsed. */
    value?: string | undefined;
    /** Inside `<Folds>`: whether to expand the card automatically, because the user has to act. */
    opens?: boolean;
    children: Snippet;
  } = $props();
  const id = $props.id();
  const list = useFoldList();
</script>

{#if list !== undefined && title !== undefined}
  <Fold {title} {value} {opens} {list}>{@render aside?.()}{@render children()}</Fold>
{:else}
  <section class={{ flush, quiet }} aria-labelledby={title === undefined ? undefined : id}>
    {#if title !== undefined}
      <header>
        <h2 {id}>{title}</h2>
        {@render aside?.()}
      </header>
    {/if}
    {@render children()}
  </section>
{/if}

<style>
  section {
    min-width: 0;
    padding: var(--space-4) var(--space-5);
    border: 1px solid var(--border);
    border-radius: var(--radius-card);
    background: var(--surface);
    --behind: var(--surface);
  }
  .quiet {
    padding: var(--space-2) 0 0;
    border: 0;
    background: none;
    --behind: inherit;
  }
  h2 {
    font-size: var(--size-3);
  }
  .quiet h2 {
    font: inherit;
    font-weight: 600;
  }
  section :global(h3) {
    font-size: var(--size-2);
  }
  .quiet header {
    margin-bottom: var(--space-2);
  }
  .flush {
    padding-inline: 0;
    overflow: hidden;
  }
  .flush header {
    padding-inline: var(--space-5);
  }
  header {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: space-between;
    gap: var(--space-2) var(--space-4);
    margin-bottom: var(--space-3);
  }
  @media (max-width: 599px) {
    section {
      padding: var(--space-4);
    }
    .flush {
      padding-inline: 0;
    }
  }
</style>
