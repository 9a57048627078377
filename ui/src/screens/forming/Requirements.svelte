<script lang="ts">
  import Notice from "../../components/Notice.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { clientsOf, isOnTheWay } from "../../model/clients";

  /** Requirements that this computer does not meet for a cluster of a network, shown before anyone takes a seat. */
  let { network, isSplit = false }: { network?: string; isSplit?: boolean } = $props();
  const { node } = useApp();
  const view = $derived(node.stale ? null : node.view);
  const followed = $derived(view?.network?.name);
  const isOther = $derived(followed !== undefined && network !== undefined && followed !== network);
  const beacon = $derived.by(() => {
    if (isOther) return t("requirements.otherNetwork", { followed: followed ?? "", network: network ?? "" });
    if (view === null || view.beacons.some(({ state }) => state === "ready")) return null;
    if (isSplit) return t("requirements.split");
    const isComing = isOnTheWay(clientsOf(view)) || view.beacons.some(({ state }) => state === "syncing");
    return isComing ? t("requirements.beaconSyncing") : t("requirements.noBeacon");
  });
  const sleep = $derived(
    view?.checks.find(({ measured, grade }) => measured.check === "sleep" && (grade === "amber" || grade === "red")),
  );
</script>

{#if beacon !== null || sleep !== undefined}
  <Notice tone="warning" announced={isOther}>
    {#if beacon !== null}<p>
        {beacon} <a href={href({ name: "setup", step: "beacon" })}>{t("requirements.setUp")}</a>
      </p>{/if}
    {#if sleep !== undefined}<p>
        {sleep.found} <a href={href({ name: "setup", step: "checks" })}>{t("requirements.checks")}</a>
      </p>{/if}
  </Notice>
{/if}

<style>
  p {
    max-width: none;
  }
  a {
    color: var(--text);
  }
</style>
