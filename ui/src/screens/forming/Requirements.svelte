<script lang="ts">
  import Notice from "../../components/Notice.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { clientsOf, isOnTheWay } from "../../model/clients";
  import ComputerProblems from "../setup/ComputerProblems.svelte";
  import { isAhead } from "../setup/path";

  /** Requirements that this computer does not meet for a cluster of a network, shown before anyone takes a seat. */
  let { network, isSplit = false }: { network?: string; isSplit?: boolean } = $props();
  const { node, newCluster } = useApp();
  const view = $derived(node.stale ? null : node.view);
  const followed = $derived(view?.network?.name);
  const isOther = $derived(followed !== undefined && network !== undefined && followed !== network);
  const beacon = $derived.by(() => {
    if (isOther) return t("requirements.otherNetwork", { followed: followed ?? "", network: network ?? "" });
    if (view === null || view.beacons.some(({ state }) => state === "ready")) return null;
    if (isSplit) return t("requirements.split");
    const isComing = isOnTheWay(clientsOf(view)) || view.beacons.some(({ state }) => state === "syncing");
    return isComing || isAhead("clients", view) ? null : t("requirements.noBeacon");
  });
  $effect(() => {
    newCluster.previewedNetwork = network ?? null;
  });
</script>

{#if beacon !== null}
  <Notice tone="warning" announced={isOther}>
    <p>{beacon} <a href={href({ name: "setup", step: "clients" })}>{t("requirements.setUp")}</a></p>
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
