<script lang="ts">
  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";
  import { showFile } from "../model/outside";
  import Button from "./Button.svelte";
  import Copy from "./Copy.svelte";

  /** Button that shows a file or folder of the node in the file manager. In a plain browser, its path can be copied. */
  let { path, folder = false }: { path: string; folder?: boolean } = $props();
  const app = useApp();
</script>

{#if app.backend.app === null}
  <Copy text={path} what={t("outside.path")} />
{:else}
  <Button
    small
    onclick={() => {
      showFile(app, path);
    }}
  >
    {folder ? t("outside.showFolder") : t("outside.showFile")}
  </Button>
{/if}
