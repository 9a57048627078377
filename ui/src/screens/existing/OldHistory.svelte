<script lang="ts">
  import type { FoundHistory } from "$api";

  import Confirmation from "../../components/Confirmation.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";

  /** Chooses the signing history that a split sends to all operators. */
  let {
    found,
    path = $bindable(),
    without = $bindable(),
  }: { found: FoundHistory | null; path: string; without: boolean } = $props();
</script>

{#if !without}
  {#if typeof found?.export === "string"}
    <p>{t("split.export", { program: found.program })} <code class="box">{found.export}</code></p>
  {/if}
  <TextField
    mono
    choose={{ what: "file" }}
    orFolder
    label={t("split.historyPath")}
    hint={t("split.historyHint")}
    bind:value={path}
  />
{/if}
<Confirmation text={t("split.withoutHistory")} bind:checked={without} />

<style>
  p {
    overflow-wrap: anywhere;
  }
</style>
