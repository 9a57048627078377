<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import { t } from "../../lib/messages";
  import { OTHER_NETWORKS } from "../../model/clients";
  import { holdsRealMoney } from "../../model/currency";

  /** Buttons for choosing a new cluster's network. The less common networks are hidden until the user asks for them. */
  let {
    network,
    followed,
    onchange,
  }: {
    network: string;
    /** The network that the user's beacon nodes are on, which is always offered. */
    followed: string | null;
    onchange: (network: string) => void;
  } = $props();

  const COMMON_NETWORKS = ["mainnet", "hoodi"];
  let showsAll = $state(false);
  const networks = $derived([
    ...new Set([
      ...COMMON_NETWORKS,
      ...(followed === null ? [] : [followed]),
      ...(showsAll ? OTHER_NETWORKS : []),
      network,
    ]),
  ]);
  const hint = $derived.by(() => {
    if (network === "sepolia") return t("plan.sepolia");
    return holdsRealMoney(network) ? t("plan.real") : t("plan.test");
  });
</script>

<div class="field">
  <span class="label">{t("plan.network")}</span>
  <div class="row">
    <Segmented
      legend={t("plan.network")}
      options={networks.map((value) => ({ value, label: value }))}
      value={network}
      {onchange}
    />
    {#if !showsAll}<Button
        small
        kind="quiet"
        onclick={() => {
          showsAll = true;
        }}
      >
        {t("plan.moreNetworks")}
      </Button>{/if}
  </div>
  <p class="small muted">{hint}</p>
</div>

<style>
  .field {
    display: grid;
    gap: var(--space-1);
    justify-items: start;
  }
  .label {
    font-weight: 600;
  }
  p {
    max-width: 46rem;
  }
</style>
