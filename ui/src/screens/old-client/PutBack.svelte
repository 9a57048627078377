<script lang="ts">
  import Disclosure from "../../components/Disclosure.svelte";
  import { t } from "../../lib/messages";
  import type { OldClient } from "./old-client.svelte";
  import OpenCopy from "./OpenCopy.svelte";
  import Reconnect from "./Reconnect.svelte";

  /** Offers to return the keys to the old client, which the node only allows while no key share has left it. */
  let { client, open = false }: { client: OldClient; open?: boolean } = $props();
</script>

{#if client.view?.can_put_back}
  <Disclosure title={t("oldClient.putBack.title")} {open}>
    <p>{t("oldClient.putBack.text")}</p>
    {#if client.view.needs_token}<Reconnect {client} />{:else}<OpenCopy {client} action="put_back" />{/if}
    {#if client.error !== null && !client.view.needs_token}
      <Disclosure title={t("oldClient.reconnect")}><Reconnect {client} /></Disclosure>
    {/if}
  </Disclosure>
{/if}
