<script lang="ts">
  import Head from "../../components/Head.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { clientsOf } from "../../model/clients";
  import ClientsState from "./ClientsState.svelte";
  import NoClients from "./NoClients.svelte";

  const { node } = useApp();
  const clients = $derived(clientsOf(node.view));
</script>

<Head title={t("settings.tab.clients")} />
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
