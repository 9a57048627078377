<script lang="ts">
  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";

  /** Placeholder for loading content. Drawn after a short delay, so that fast content does not flicker. */
  let { rows = 3 }: { rows?: number } = $props();
  const DELAY_MS = 300;
  const { clock } = useApp();
  let shown = $state(false);
  $effect(() =>
    clock.after(DELAY_MS, () => {
      shown = true;
    }),
  );
</script>

<div role="status" aria-busy="true">
  <span class="aside">{t("loading")}</span>
  {#if shown}
    {#each { length: rows }, row (row)}
      <div class={["bar", { short: row % 2 === 1 }]}></div>
    {/each}
  {/if}
</div>

<style>
  .bar {
    height: 1rem;
    margin-block: var(--space-3);
    border-radius: var(--radius-pill);
    background: var(--surface-2);
  }
  .short {
    width: 70%;
  }
</style>
