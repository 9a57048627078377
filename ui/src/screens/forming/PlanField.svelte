<script lang="ts">
  import type { Snippet } from "svelte";

  /** Choice in a plan, with its label above and its explanation below. */
  let { label, children }: { label: string; children: Snippet } = $props();
</script>

<div>
  <span>{label}</span>
  {@render children()}
</div>

<style>
  div {
    display: grid;
    gap: var(--space-1);
    justify-items: start;
  }
  div > :global(p) {
    max-width: 46rem;
  }
  span {
    font-weight: 600;
  }
</style>
