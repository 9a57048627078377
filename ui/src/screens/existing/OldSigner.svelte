<script lang="ts">
  import type { Forming } from "$api";
  import { onMount } from "svelte";

  import Disclosure from "../../components/Disclosure.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { seatName } from "../forming/words";

  /** Steps of the owner after a split. The old validator client still has the full key. */
  let { forming, cluster }: { forming: Forming; cluster: string } = $props();
  const sent = $derived(forming.old_history?.sent ?? null);
  const outdated = $derived(
    forming.seats.filter((seat) => forming.old_history?.outdated.includes(seat.number) === true),
  );
  const found = new Query(useApp().backend, "find_keystores");
  onMount(() => void found.ask({}));
  const places = $derived((found.latest?.places ?? []).filter((place) => place.export !== null));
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
{#if sent === null}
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
{:else if outdated.length > 0}
  <p>
    <strong>
      {t("split.historyOutdated", { names: outdated.map((seat) => seatName(seat, forming.me)).join(", ") })}
    </strong> <code class="box">{sent}</code>
  </p>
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
