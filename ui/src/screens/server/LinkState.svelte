<script lang="ts">
  import LocalNetworkHint from "../../components/LocalNetworkHint.svelte";
  import RawDetails from "../../components/RawDetails.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { ServerLogin } from "../../model/server-login.svelte";
  import ServerMessage from "./ServerMessage.svelte";

  /** Shows the state of the SSH connection to a server, and what to do if it has failed. */
  let { login }: { login: ServerLogin } = $props();
  const { server } = useApp();
  const { phase } = $derived(login);
</script>

<div class="stack gap-2" role="status">
  {#if phase?.kind === "failed"}
    {const { kind, details } = $derived(phase.problem)}
    <p><strong>{t(`server.problem.${kind}`)}</strong> {t(`server.remedy.${kind}`)}</p>
    {#if details !== ""}<RawDetails text={details} />{/if}
    {#if kind === "unreachable"}<LocalNetworkHint />{/if}
    {#if login === server && kind === "unreachable"}<p>{t("server.retries")}</p>{/if}
  {:else if phase !== null}
    <p>{t(`server.phase.${phase.kind}`)}</p>
  {/if}
  {#if login.message !== ""}<ServerMessage text={login.message} />{/if}
</div>
