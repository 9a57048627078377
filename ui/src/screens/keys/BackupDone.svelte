<script lang="ts">
  import type { BackupReply, SsvOperatorReply } from "$api";

  import FileLock from "@lucide/svelte/icons/file-lock";
  import type { Snippet } from "svelte";

  import Moment from "../../components/Moment.svelte";
  import ShowFile from "../../components/ShowFile.svelte";
  import { bytes } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import LeftBehind from "./LeftBehind.svelte";

  /** The success message for a backup that has been saved and tested. */
  let {
    path,
    ofOperator,
    reply,
    children,
  }: {
    path: string;
    /** Whether the backup is of the SSV operator key, rather than a cluster. */
    ofOperator: boolean;
    /** The node's reply to the backup request. `null` if the reply was lost. */
    reply: BackupReply | SsvOperatorReply | null;
    /** Warnings about this backup. */
    children: Snippet;
  } = $props();

  const fileName = (fullPath: string): string => fullPath.split(/[/\\]/).at(-1) ?? fullPath;
  const clusterBackup = $derived(reply !== null && "lock_hash" in reply ? reply : null);
  /** The path of the emergency sheet, which explains how to get the stake back without Hearth. */
  const sheetPath = $derived(clusterBackup?.sheet ?? null);
  const location = $derived(
    clusterBackup === null
      ? t("backup.saved", { path })
      : count("backup.done", clusterBackup.validators, { path, size: bytes(clusterBackup.bytes) }),
  );
  const notes = $derived([
    location,
    ...(sheetPath === null ? [] : [t("backup.sheet", { path: sheetPath })]),
    ...(ofOperator ? [] : [t("backup.age")]),
  ]);
</script>

<div class="stack">
  {@render children()}
  <Moment level={2} title={t("backup.works")} sentence={t("backup.keep")}>
    <p class="file row">
      <FileLock size={20} aria-hidden="true" />
      <span class="number small">{fileName(path)}</span>
      <ShowFile saved {path} />
    </p>
  </Moment>
  <div class="stack gap-2 small muted">
    {#if sheetPath !== null}<p>{t("backup.printSheet")}</p>{/if}
    <LeftBehind folds {reply} {notes} />
  </div>
</div>

<style>
  .file {
    justify-content: center;
    padding: var(--space-2) var(--space-3);
    border-radius: var(--radius-card);
    background: var(--surface);
  }
</style>
