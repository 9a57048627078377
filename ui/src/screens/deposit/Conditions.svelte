<script lang="ts">
  import Check from "@lucide/svelte/icons/check";
  import Circle from "@lucide/svelte/icons/circle";
  import type { ClusterView } from "$api";

  import HexValue from "../../components/HexValue.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { operatorTitle } from "../../model/words";
  import Words from "../forming/Words.svelte";
  import { hasBackup, isSame, needsConfirmation } from "./deposit";
  import Operators from "./Operators.svelte";
  import { chainSummary, chainWord } from "./progress";

  /**
   * The checklist that must be complete before anyone deposits: every operator has tested a backup, has the same
   * cluster lock, and has a synced node.
   *
   * `backup` says whether this operator has tested a backup. `words` are derived from the cluster lock, so that
   * operators can compare it by reading them aloud.
   */
  let { cluster, backup, words }: { cluster: ClusterView; backup: boolean; words: string[] } = $props();

  const { ownComputers } = useApp();
</script>

<ol>
  <li>
    {@render statusIcon(backup && cluster.seats.every(hasBackup))}
    <div>
      <strong>{ownComputers.t("deposit.backup")}</strong>
      {#if !backup}<p>
          {t("deposit.backupText")} <a href={href({ name: "keys", cluster: cluster.id })}>{t("formed.backupGo")}</a>
        </p>{/if}
      <Operators {cluster} about="backup" />
    </div>
  </li>
  <li>
    {@render statusIcon(cluster.seats.every(isSame))}
    <div>
      <strong>{ownComputers.t("deposit.same")}</strong>
      <Operators {cluster} about="lock" />
      {#if cluster.seats.some(needsConfirmation)}
        <div>
          <p class="small muted">{t("lock.hash")}</p>
          <HexValue value={cluster.id} copyAs={t("lock.hash")} />
        </div>
      {/if}
      <!-- Only Hearth shows these words, so they can't be compared with an operator who runs other software. -->
      {#if cluster.seats.some((seat) => needsConfirmation(seat) && seat.lock !== "not_reported")}
        <p>{ownComputers.t("clusterWords.text")}</p>
        <Words {words} label={t("clusterWords.label")} />
      {/if}
    </div>
  </li>
  <li>
    {@render statusIcon(cluster.seats.every(({ chain }) => chain === "following"))}
    <div>
      <strong>{chainSummary(cluster)}</strong>
      {#each cluster.seats.filter(({ chain }) => chain !== "following") as seat (seat.number)}<p>
          <strong>{t("deposit.nodeOf", { name: operatorTitle(seat) })}</strong>
          {chainWord(seat, ownComputers.t)}
        </p>{/each}
    </div>
  </li>
</ol>

{#snippet statusIcon(done: boolean)}
  {#if done}<Check size={22} color="var(--ok)" aria-label={t("ceremony.done")} />{:else}<Circle
      size={22}
      aria-label={t("deposit.open")}
    />{/if}
{/snippet}

<style>
  ol {
    display: grid;
    gap: var(--space-4);
  }
  ol > li {
    display: flex;
    gap: var(--space-3);
  }
  ol > li > :global(svg) {
    flex: none;
    margin-top: 0.1rem;
  }
  ol > li > div {
    display: grid;
    gap: var(--space-2);
    flex: 1;
    min-width: 0;
  }
</style>
