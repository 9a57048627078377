<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Head from "../../components/Head.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { clientsOf } from "../../model/clients";
  import ClientsState from "./ClientsState.svelte";
  import NoClients from "./NoClients.svelte";

  const { node, preferences, router } = useApp();
  const clients = $derived(clientsOf(node.view));
  const isInSetup = $derived(preferences.setup === "beacon" && !node.hasClusters);
</script>

<Head title={t("settings.tab.clients")}>
  {#if isInSetup}
    <Button
      small
      kind={clients === null ? "plain" : "first"}
      onclick={() => {
        router.go({ name: "setup", step: clients === null ? "beacon" : "checks" });
      }}
    >
      {clients === null ? t("ownClients.backToSetup") : t("ownClients.continueSetup")}
    </Button>
  {/if}
</Head>
<div class="stack gap-4">
  {#if clients !== null}
    <ClientsState {clients} />
  {:else if node.view === null}
    <Skeleton />
  {:else}
    <NoClients />
  {/if}
</div>

<style>
  /* The node's sentences contain paths and addresses. */
  div {
    overflow-wrap: anywhere;
  }
</style>
