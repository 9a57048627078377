<script lang="ts">
  import type { YearlyPrice } from "$api";

  import { t } from "../../lib/messages";
  import Figure from "../stake/Figure.svelte";

  /** The yearly SSV fees next to the expected rewards. Without these figures, it shows the node's `sentence`. */
  let { yearly, sentence }: { yearly: YearlyPrice | undefined; sentence: string | null | undefined } = $props();
</script>

{#if yearly !== undefined}
  <div class="row">
    <Figure label={t("ssv.price.fees")} amount="{yearly.fees} ETH" />
    <Figure label={t("ssv.price.rewards")} amount="{yearly.rewards} ETH" />
    <p class="small muted included">{t("ssv.price.included")}</p>
  </div>
{:else if sentence}
  <p>{sentence}</p>
{/if}

<style>
  div {
    gap: var(--space-1) var(--space-6);
  }
  .included {
    flex-basis: 100%;
    max-width: none;
  }
</style>
