<script lang="ts">
  import type { Transaction } from "$api";

  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import { focused } from "./focus";
  import { valueOf } from "./transaction";

  /** Question of the practice wallet. It shows no receiver and no data, because Mainnet has the same contracts. */
  let { transaction, busy, onconfirm }: { transaction: Transaction; busy: boolean; onconfirm: () => void } = $props();
</script>

<div class="wallet stack gap-2" tabindex="-1" {@attach focused}>
  <h3>{t("demo.wallet")}</h3>
  <p class="lead"><strong>{t("demo.pays", valueOf(transaction))}</strong></p>
  <p>{t("demo.walletText")}</p>
  <div><Button kind="first" disabled={busy} onclick={onconfirm}>{t("demo.pay")}</Button></div>
</div>

<style>
  .wallet {
    padding: var(--space-4);
    border: 2px dashed var(--info);
    border-radius: var(--radius-card);
    overflow-wrap: anywhere;
  }
</style>
