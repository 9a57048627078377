<script lang="ts">
  import type { ReleaseView } from "$api";

  import NodeCommand from "../../components/NodeCommand.svelte";
  import Tag from "../../components/Tag.svelte";
  import { t } from "../../lib/messages";

  /** Shows a release's notes. If the node can't install the release itself, this also says how to. */
  let {
    release,
    installed,
  }: {
    release: ReleaseView;
    /** Whether the release is already installed. */
    installed: boolean;
  } = $props();
  const { installation } = $derived(release);
</script>

<section aria-label={t("updates.notes", { version: release.version })}>
  <p>
    <strong>{t("updates.notes", { version: release.version })}</strong>
    {#if release.security}<Tag tone="warning">{t("updates.security")}</Tag>{/if}
  </p>
  <ul>
    {#each release.notes as note, index (index)}<li>{note}</li>{/each}
  </ul>
  {#if !installed && installation.kind === "command"}
    <p>{t("updates.command")}</p>
    <NodeCommand command={installation.command} />
  {:else if !installed && installation.kind === "by_hand"}
    <p>{t("common.update.byHand")}</p>
  {/if}
</section>

<style>
  section {
    display: grid;
    gap: var(--space-2);
  }
</style>
