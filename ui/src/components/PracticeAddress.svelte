<script lang="ts">
  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";
  import Button from "./Button.svelte";

  /** In a practice run, shows a button that fills an address field with the simulated wallet's address. */
  let { onuse }: { onuse: (address: string) => void } = $props();
  const { rehearsal } = useApp();
</script>

{#if rehearsal.state !== null}
  {const { wallet } = $derived(rehearsal.state)}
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
