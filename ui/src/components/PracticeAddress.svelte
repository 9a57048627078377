<script lang="ts">
  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";
  import Button from "./Button.svelte";

  /** In a rehearsal, fills a field that takes an address from the person's wallet. */
  let { onuse }: { onuse: (address: string) => void } = $props();
  const { rehearsal } = useApp();
</script>

{#if rehearsal.state !== null}
  {@const { wallet } = rehearsal.state}
  <div>
    <Button
      small
      onclick={() => {
        onuse(wallet);
      }}
    >
      {t("demo.useWallet")}
    </Button>
  </div>
{/if}
