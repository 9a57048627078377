<script lang="ts">
  import Disclosure from "../../components/Disclosure.svelte";
  import { t } from "../../lib/messages";

  /** Lists what a backup or an import doesn't include, in sentences from the node. */
  let {
    reply,
    folds = false,
    notes = [],
  }: {
    reply: { left_behind?: string[] } | null;
    /** Whether to collapse the node's last sentence, which is the same for every backup, along with the `notes`. */
    folds?: boolean;
    /** Extra sentences, which are always collapsed. */
    notes?: string[];
  } = $props();
  const sentences = $derived(reply?.left_behind ?? []);
  const shown = $derived(folds ? sentences.slice(0, -1) : sentences);
  const collapsed = $derived([...notes, ...sentences.slice(shown.length)]);
</script>

{#each shown as sentence (sentence)}<p>{sentence}</p>{/each}
{#if collapsed.length > 0}<Disclosure title={t("backup.more")}>
    {#each collapsed as sentence (sentence)}<p>{sentence}</p>{/each}
  </Disclosure>{/if}

<style>
  p {
    overflow-wrap: anywhere;
  }
</style>
