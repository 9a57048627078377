<script lang="ts">
  import type { ClusterView } from "$api";

  import Notice from "../../components/Notice.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { Pile } from "../../model/saved-backups.svelte";

  /**
   * Warns about each drive that holds a threshold of a cluster's backups. With `isBeforeSaving`, it also warns about
   * those that would with this node's backup.
   */
  let { cluster, isBeforeSaving }: { cluster: ClusterView; isBeforeSaving: boolean } = $props();
  const { savedBackups } = useApp();
  const threshold = $derived(cluster.threshold);
  const isFull = ({ seats }: Pile): boolean => seats.length >= threshold;
  const piles = $derived(savedBackups.pilesAtThreshold(cluster).filter((pile) => isBeforeSaving || isFull(pile)));

  function warningOf(pile: Pile): string {
    const values = { seats: pile.seats.join(", "), place: pile.drive ?? t("backup.pile.here"), threshold };
    return isFull(pile) ? t("backup.pile.full", values) : t("backup.pile.next", values);
  }
</script>

{#if piles.length > 0}
  <Notice tone="warning">
    {#each piles as pile (pile.drive)}<p>{warningOf(pile)}</p>{/each}
  </Notice>
{/if}
