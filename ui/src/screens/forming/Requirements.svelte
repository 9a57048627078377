<script lang="ts">
  import Notice from "../../components/Notice.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { clientsOf, isOnTheWay } from "../../model/clients";
  import { followsChain } from "../existing/steps";
  import ComputerProblems from "../setup/ComputerProblems.svelte";
  import { isAhead } from "../setup/path";

  /**
   * Warns about requirements that this computer doesn't meet for a cluster on `network`, before the user takes a seat.
   * `isSplit` is set if the cluster takes over an existing validator, which needs a synced beacon node right away.
   * Without one, the page's main button replaces the link.
   */
  let { network, isSplit = false }: { network?: string; isSplit?: boolean } = $props();

  const { node, newCluster } = useApp();
  const view = $derived(node.stale ? null : node.view);
  const nodeNetwork = $derived(view?.network?.name);
  const isWrongNetwork = $derived(nodeNetwork !== undefined && network !== undefined && nodeNetwork !== network);
  const beaconWarning = $derived.by(() => {
    if (isWrongNetwork) return t("requirements.otherNetwork", { followed: nodeNetwork ?? "", network: network ?? "" });
    if (view === null || followsChain(view)) return null;
    if (isSplit) return t("requirements.split");

    // Don't warn if a beacon node is already on its way, or if the guided setup will get to that step.
    const isComing = isOnTheWay(clientsOf(view)) || view.beacons.some(({ state }) => state === "syncing");
    return isComing || isAhead("clients", view) ? null : t("requirements.noBeacon");
  });

  // Remember the network, so that any Ethereum clients that the user installs next are for the right one.
  $effect(() => {
    newCluster.previewedNetwork = network ?? null;
  });
</script>

{#if beaconWarning !== null}
  <Notice tone="warning" announced={isWrongNetwork}>
    <p>
      {beaconWarning}
      {#if !isSplit || followsChain(view)}<a href={href({ name: "setup", step: "clients" })}>
          {t("requirements.setUp")}
        </a>{/if}
    </p>
  </Notice>
{/if}
{#if !isAhead("boot", view) && view?.node.practice !== true}<ComputerProblems />{/if}

<style>
  p {
    max-width: none;
  }
  a {
    color: var(--text);
  }
</style>
