<script lang="ts">
  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";
  import { reportSaved, showFile } from "../model/outside";
  import Button from "./Button.svelte";
  import Copy from "./Copy.svelte";

  /**
   * A button that shows one of the node's files or folders in the file manager. If the file is on a server, the button
   * downloads a copy instead. In a plain browser, it copies the path.
   */
  let {
    path,
    folder = false,
    only,
    saved = false,
  }: {
    path: string;
    folder?: boolean;
    /** The name of the one file in the folder to download from a server, instead of the whole folder. */
    only?: string;
    /** Whether the file is on this computer even if the node runs on a server, because the user saved it here. */
    saved?: boolean;
  } = $props();
  const app = useApp();
</script>

{#if app.backend.app === null}
  <Copy text={path} what={t("outside.path")} />
{:else if app.server.isUsed && !saved}
  {const { server } = $derived(app.backend.app)}
  {const source = $derived(only === undefined ? path : `${path}/${only}`)}
  <Button small onclick={() => void reportSaved(app, server.saveCopy(source, folder && only === undefined))}>
    {t("server.saveCopy")}
  </Button>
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
