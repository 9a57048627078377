<script lang="ts">
  import type { ClusterPlan } from "$api";

  import { t } from "../../lib/messages";
  import RealMoney from "../RealMoney.svelte";
  import { severalAddresses } from "./plan";

  /** Warns about what to check in a cluster's plan: its network and its withdrawal addresses. */
  let { plan }: { plan: ClusterPlan } = $props();

  const addressCount = $derived(severalAddresses(plan).length);
  const warnings = $derived(
    [plan.address_warning, addressCount > 0 && t("forming.withdrawals", { n: addressCount })].filter(
      (warning) => typeof warning === "string",
    ),
  );
</script>

<RealMoney test={!plan.real_money} />
{#each warnings as warning (warning)}<p class="warning" role="note">{warning}</p>{/each}

<style>
  .warning {
    max-width: 46rem;
    padding: var(--space-3) var(--space-4);
    border: 1px solid var(--warn);
    border-radius: var(--radius-input);
    background: var(--warn-soft);
  }
</style>
