<script lang="ts">
  import type { ClusterPlan } from "$api";

  import { count, t } from "../../lib/messages";
  import RealMoney from "../RealMoney.svelte";
  import { severalAddresses, splitOf } from "./plan";

  /** Unusual risks of a plan. */
  let { plan }: { plan: ClusterPlan } = $props();
  const keys = $derived(splitOf(plan));
  const addresses = $derived(severalAddresses(plan).length);
  const warnings = $derived(
    [
      plan.threshold_warning,
      plan.address_warning,
      keys.length > 0 && count("split.plan", keys.length),
      addresses > 0 && t("forming.withdrawals", { n: addresses }),
    ].filter((warning) => typeof warning === "string"),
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
