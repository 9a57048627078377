<script lang="ts">
  import type { SsvFeeRecipient } from "$api";

  import Button from "../../components/Button.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";

  /**
   * Shown when a registration was refused over its account's fee recipient. It asks where the validators' fees belong,
   * and offers to change the account if it pays another address.
   */
  let {
    account,
    fees = $bindable(),
    onchange,
  }: { account: SsvFeeRecipient; fees: string; onchange: (address: string) => void } = $props();
</script>

<TextField required mono label={t("forming.feeRecipient")} hint={t("plan.askedFeesHint")} bind:value={fees} />
{#if account.confirmed?.toLowerCase() === fees.trim().toLowerCase()}
  {const address = $derived(account.confirmed)}
  <div>
    <Button
      onclick={() => {
        onchange(address);
      }}
    >
      {t("ssv.register.changeFees")}
    </Button>
  </div>
{/if}
