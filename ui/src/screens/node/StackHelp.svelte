<script lang="ts">
  import type { Snippet } from "svelte";

  import Disclosure from "../../components/Disclosure.svelte";
  import { t } from "../../lib/messages";

  /** What to switch on so that a search finds the clients of Eth Docker or Dappnode. */
  let { children }: { children?: Snippet } = $props();
</script>

<Disclosure title={t("stacks.title")}>
  <p>{@render withCode(t("stacks.ethDocker"))}</p>
  <p>{@render withCode(t("stacks.ethDockerElsewhere"))}</p>
  <p>{@render withCode(t("stacks.dappnode"))}</p>
  <p><strong>{@render withCode(t("stacks.keepPrivate"))}</strong></p>
  {@render children?.()}
</Disclosure>

{#snippet withCode(text: string)}
  {#each text.split("`") as part, index (index)}
    {#if index % 2 === 1}<code class="number small">{part}</code>{:else}{part}{/if}
  {/each}
{/snippet}

<style>
  code {
    display: inline-block;
  }
  p {
    overflow-wrap: anywhere;
  }
</style>
