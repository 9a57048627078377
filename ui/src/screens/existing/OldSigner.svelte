<script lang="ts">
  import type { Forming } from "$api";
  import { onMount } from "svelte";

  import Disclosure from "../../components/Disclosure.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";

  /**
   * Tells the organizer what to do after their validator key has been split. It also says whether every operator has
   * received the old validator client's signing history.
   */
  let { forming, cluster }: { forming: Forming; cluster: string } = $props();

  /** The path of the signing history file that was sent to the operators, or `null` if none was sent. */
  const sentHistoryPath = $derived(forming.old_history?.sent ?? null);

  const findQuery = new Query(useApp().backend, "find_keystores");
  onMount(() => void findQuery.ask({}));

  /** The validator clients found on this computer that have a command for exporting their history. */
  const places = $derived((findQuery.latest?.places ?? []).filter((place) => place.export !== null));
</script>

<ol class="stack gap-2">
  <li><strong>{t("split.step.stop")}</strong></li>
  <li>{t("split.step.others")}</li>
  <li>{t("split.step.wait")}</li>
  <li>{t("split.step.backup")}</li>
</ol>
{#if forming.old_history?.warning !== undefined}
  <p role="alert">
    <strong>{forming.old_history.warning}</strong> <a href={href({ name: "slashing", cluster })}>{t("nav.slashing")}</a>
  </p>
{/if}
{#if sentHistoryPath === null}
  <Disclosure title={t("split.history")}>
    <div class="stack gap-2">
      <p>{t("split.historyText")} <a href={href({ name: "slashing", cluster })}>{t("nav.slashing")}</a></p>
      {#each places as place (place.folder)}
        <p>
          {place.program}: <span class="number">{place.history ?? place.folder}</span>
          <code class="box">{place.export}</code>
        </p>
      {/each}
    </div>
  </Disclosure>
{:else}
  <p>{t("split.historySent")} {forming.old_history?.summary ?? ""}</p>
{/if}

<style>
  ol {
    padding-left: var(--space-5);
    list-style: decimal;
  }
  p {
    overflow-wrap: anywhere;
  }
</style>
