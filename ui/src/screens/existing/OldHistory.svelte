<script lang="ts">
  import type { FoundHistory } from "$api";

  import Confirmation from "../../components/Confirmation.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";

  /**
   * Asks for the old validator client's signing history (slashing protection database), which is sent to all operators
   * when an existing key is split. `found` is a database that the node has discovered, and `without` is set if the user
   * chooses to continue without a history.
   */
  let {
    found,
    path = $bindable(),
    without = $bindable(),
  }: { found: FoundHistory | null; path: string; without: boolean } = $props();

  /** A longer path may be cut off in the field, so it's repeated below. */
  const FITS_IN_FIELD = 32;
</script>

<!-- The field stays when it isn't needed, so that no other button moves under the pointer. -->
<fieldset class="stack" disabled={without}>
  <!-- If Hearth can't read the database itself, `export` is the command that exports it to a file. -->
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
  {#if path.length > FITS_IN_FIELD}<p class="small">{path}</p>{/if}
</fieldset>
<Confirmation text={t("split.withoutHistory")} bind:checked={without} />

<style>
  fieldset {
    min-width: 0;
    margin: 0;
    padding: 0;
    border: 0;
  }
  fieldset:disabled :global(input) {
    text-decoration: line-through;
  }
  p {
    overflow-wrap: anywhere;
  }
</style>
