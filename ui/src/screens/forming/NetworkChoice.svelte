<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import { t } from "../../lib/messages";

  /** Choice of the network for a new cluster. The networks for most clusters come first. */
  let {
    network,
    followed,
    onchange,
  }: {
    network: string;
    /** Network that the beacon nodes follow. */
    followed: string | null;
    onchange: (network: string) => void;
  } = $props();
  const COMMON = ["mainnet", "hoodi"];
  const MORE = ["sepolia", "gnosis", "chiado"];
  let more = $state(false);
  const networks = $derived([
    ...new Set([...COMMON, ...(followed === null ? [] : [followed]), ...(more ? MORE : []), network]),
  ]);
  const hint = $derived(
    network === "sepolia"
      ? t("plan.sepolia")
      : network === "mainnet" || network === "gnosis"
        ? t("plan.real")
        : t("plan.test"),
  );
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
    {#if !more}<Button
        small
        kind="quiet"
        onclick={() => {
          more = true;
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
