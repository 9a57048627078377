<script lang="ts">
  import type { SharedStakeView } from "$api";

  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";

  /** In a rehearsal, fills a field with a wallet that no member has. It stays the same until it is confirmed. */
  let { shared, onuse }: { shared: SharedStakeView; onuse: (address: string) => void } = $props();
  const { rehearsal } = useApp();
  const spare = $derived(
    rehearsal.state?.wallets?.findLast(({ address }) => shared.members.every((one) => one.wallet !== address)),
  );
</script>

{#if spare !== undefined}
  <div>
    <Button
      small
      onclick={() => {
        onuse(spare.address);
      }}
    >
      {t("shared.practice.spare")}
    </Button>
  </div>
{/if}
