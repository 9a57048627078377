<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { followSettings } from "../../model/settings.svelte";
  import Offer from "./Offer.svelte";

  /** An offer asks the makers' servers, so an owner with a beacon node has to ask for it. */
  const app = useApp();
  const settings = followSettings(app);
  let offers = $state(false);
  $effect(() => {
    const hasNone =
      settings.reply?.settings.beacon_nodes.length === 0 &&
      !settings.isGiven("beacon_nodes") &&
      app.node.view?.beacons.length === 0;
    if (hasNone) offers = true;
  });
</script>

{#if offers}
  <Offer />
{:else if settings.reply === null && settings.error === null}
  <Skeleton />
{:else}
  <Card>
    <div class="stack">
      <p>{t("ownClients.none")}</p>
      <div><Button kind="first" onclick={() => (offers = true)}>{t("ownClients.setUp")}</Button></div>
    </div>
  </Card>
{/if}
