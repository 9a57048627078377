<script lang="ts">
  import type { SeatCheckKind } from "$api";

  import OpenSettings from "../../components/OpenSettings.svelte";
  import ShowFile from "../../components/ShowFile.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";

  /** Fix for a failed check of this computer in the waiting room. For its reachability, the page has a card of its own. */
  let {
    kind,
    folder,
  }: {
    kind: Exclude<SeatCheckKind, "reach">;
    /** Folder of the new cluster. */
    folder: string;
  } = $props();
  const { server } = useApp();
</script>

{#if kind === "clock"}
  <p>{t("outside.clockText")}</p>
  <OpenSettings settings="clock" />
{:else if kind === "disk"}
  <OpenSettings settings="storage" />
{:else if kind === "folder"}
  {#if server.isUsed}<p class="number">{folder}</p>{:else}<div><ShowFile folder path={folder} /></div>{/if}
{:else}
  <p><a href={href({ name: "about" })}>{t("readyCheck.update")}</a></p>
{/if}
