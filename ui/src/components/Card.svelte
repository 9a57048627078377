<script lang="ts">
  import type { Snippet } from "svelte";

  let {
    title,
    aside,
    flush = false,
    children,
  }: {
    title?: string | undefined;
    aside?: Snippet;
    flush?: boolean;
    children: Snippet;
  } = $props();
  const id = $props.id();
</script>

<section class:flush aria-labelledby={title === undefined ? undefined : id}>
  {#if title !== undefined}
    <header>
      <h2 {id}>{title}</h2>
      {@render aside?.()}
    </header>
  {/if}
  {@render children()}
</section>

<style>
  section {
    min-width: 0;
    padding: var(--space-4) var(--space-5);
    border: 1px solid var(--border);
    border-radius: var(--radius-card);
    background: var(--surface);
    --behind: var(--surface);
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
