<script lang="ts">
  import StartDemo from "../../components/StartDemo.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { clientsOf, isOnTheWay } from "../../model/clients";
  import Conditions from "./Conditions.svelte";

  const { node } = useApp();
  const hasBeacon = $derived(
    isOnTheWay(clientsOf(node.view)) ||
      node.view?.beacons.some(({ state }) => state === "ready" || state === "syncing") === true,
  );
</script>

<p>{t("setup.doneText")}</p>
<Conditions />
{#if !hasBeacon}<p><a href={href({ name: "setup", step: "beacon" })}>{t("imported.findBeacon")}</a></p>{/if}
<p><a href={href({ name: "join", link: null })}>{t("clusters.join")}</a></p>
<p><a href={href({ name: "plan" })}>{t("clusters.start")}</a></p>
<StartDemo />
