<script lang="ts">
  import { onMount } from "svelte";

  import Disclosure from "../../components/Disclosure.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";

  /** Steps of the owner after a split. The old validator client still has the full key. */
  let { cluster }: { cluster: string } = $props();
  const found = new Query(useApp().backend, "find_keystores");
  onMount(() => void found.ask({}));
  const places = $derived((found.latest?.places ?? []).filter((place) => place.export !== null));
</script>

<ol class="stack gap-2">
  <li><strong>{t("split.step.stop")}</strong></li>
  <li>{t("split.step.wait")}</li>
  <li>{t("split.step.backup")}</li>
</ol>
<Disclosure title={t("split.history")}>
  <div class="stack gap-2">
    <p>{t("split.historyText")} <a href={href({ name: "slashing", cluster })}>{t("nav.slashing")}</a></p>
    {#each places as place (place.folder)}
      <p>{place.program}: <span class="number">{place.history ?? place.folder}</span> <code class="box">{place.export}</code></p>
    {/each}
  </div>
</Disclosure>

<style>
  ol {
    padding-left: var(--space-5);
    list-style: decimal;
  }
  p {
    overflow-wrap: anywhere;
  }
</style>
