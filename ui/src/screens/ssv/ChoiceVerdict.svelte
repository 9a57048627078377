<script lang="ts">
  import type { SsvOperators } from "$api";

  import Notice from "../../components/Notice.svelte";
  import { t } from "../../lib/messages";

  /** Risks and price of checked operators. */
  let { found }: { found: SsvOperators } = $props();
  const warnings = $derived(found.unusable === null ? found.warnings : [found.unusable, ...found.warnings]);
</script>

{#if found.unusable === null && found.needed !== null}
  <p role="status">
    <strong>{t("ssv.operators.good", { needed: found.needed, all: found.requested.length })}</strong>
    {#if found.verdict !== undefined}{t("ssv.operators.claimed", { verdict: found.verdict })}{/if}
    {found.price}
  </p>
{/if}
{#if warnings.length > 0}
  <Notice tone="warning">
    <ul class="stack gap-2">
      {#each warnings as warning, at (at)}<li>{warning}</li>{/each}
    </ul>
  </Notice>
{/if}
