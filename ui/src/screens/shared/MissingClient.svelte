<script lang="ts">
  import { useApp } from "../../model/app.svelte";
  import { followSettings } from "../../model/settings.svelte";
  import ExecutionClient from "../node/ExecutionClient.svelte";

  /** Asks for the execution client with which a member's node checks the Safe, if it has none. */
  const app = useApp();
  const settings = followSettings(app);
</script>

{#if app.practice === null && settings.reply !== null && !settings.hasExecutionClient}<ExecutionClient
    {settings}
  />{/if}
