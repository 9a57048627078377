<script lang="ts">
  import type { SsvPrepared } from "$api";

  import Button from "../../components/Button.svelte";
  import Notice from "../../components/Notice.svelte";
  import TypedPhrase from "../../components/TypedPhrase.svelte";
  import { t } from "../../lib/messages";
  import RealMoney from "../RealMoney.svelte";
  import { focused } from "../stake/focus";
  import SignTransaction from "../stake/SignTransaction.svelte";

  /** The node's explanation of a transaction, and then the wallet. */
  let { prepared, network, onsent }: { prepared: SsvPrepared; network: string; onsent: () => void } = $props();
  let isRead = $state(false);

  function sign(): void {
    isRead = true;
  }
</script>

{#if isRead}
  <SignTransaction
    transaction={prepared.transaction}
    onresult={({ kind }) => {
      if (kind === "sent") onsent();
    }}
  />
{:else}
  <ul class="stack gap-2" tabindex="-1" {@attach focused}>
    {#each prepared.effects as effect, position (position)}<li>{effect}</li>{/each}
  </ul>
  {#each prepared.warnings as warning, position (position)}<Notice tone="warning"><p>{warning}</p></Notice>{/each}
  {#if prepared.transaction.value_wei !== "0"}<RealMoney test={network !== "mainnet"} />{/if}
  {#if prepared.phrase === null}
    <div class="buttons"><Button kind="first" onclick={sign}>{t("stake.confirm")}</Button></div>
  {:else}
    <TypedPhrase phrase={prepared.phrase} act={t("stake.confirm")} busy={false} onact={sign} />
  {/if}
{/if}

<style>
  li {
    overflow-wrap: anywhere;
  }
</style>
