<script lang="ts">
  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";
  import Copy from "./Copy.svelte";

  /** A command that the node suggests. The app can't check one from a server, so it says to only run it there. */
  let { command }: { command: string } = $props();
  const { server } = useApp();
</script>

{#if server.isUsed}<p>{t("server.runThere")}</p>{/if}
<p><code>{command}</code><Copy text={command} what={t("updates.commandName")} /></p>

<style>
  code {
    overflow-wrap: anywhere;
  }
</style>
