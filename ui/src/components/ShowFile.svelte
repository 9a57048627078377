<script lang="ts">
  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";
  import { reportSaved, showFile } from "../model/outside";
  import Button from "./Button.svelte";
  import Copy from "./Copy.svelte";

  /** Button that shows a file or folder of the node in the file manager. In a plain browser, its path can be copied. */
  let {
    path,
    folder = false,
    only,
    saved = false,
  }: {
    path: string;
    folder?: boolean;
    /** The one file of the folder that a server sends. */
    only?: string;
    /** Whether the owner has saved it on this computer. Of any other file of a server, they get a copy. */
    saved?: boolean;
  } = $props();
  const app = useApp();
</script>

{#if app.backend.app === null}
  <Copy text={path} what={t("outside.path")} />
{:else if app.server.isUsed && !saved}
  {@const { server } = app.backend.app}
  {@const source = only === undefined ? path : `${path}/${only}`}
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
