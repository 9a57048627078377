<script lang="ts">
  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import LocalNetworkHint from "../../components/LocalNetworkHint.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { HomeSearch } from "../../model/home-search.svelte";
  import type { SettingsModel } from "../../model/settings.svelte";
  import { beaconWord } from "../../model/words";

  /** Search for beacon nodes on other computers at home. It starts only with the button. */
  let {
    used,
    settings,
    onuse,
  }: { used: readonly string[]; settings: SettingsModel; onuse: (url: string, execution?: string) => void } = $props();
  const { backend, server } = useApp();
  const search = new HomeSearch(backend);
  const id = $props.id();
  $effect(() => () => {
    search.cancel();
  });
</script>

<div class="stack">
  <p id="{id}-text">{t("homeSearch.text")}</p>
  {#if search.running}
    <div class="row">
      <progress
        aria-label={t("homeSearch.progress")}
        max={search.latest?.total ?? 1}
        value={search.latest?.checked ?? 0}
      ></progress>
      <Button
        onclick={() => {
          search.cancel();
        }}
      >
        {t("homeSearch.cancel")}
      </Button>
    </div>
  {:else}
    <div>
      <Button
        describedby="{id}-text"
        onclick={() => {
          void search.start();
        }}
      >
        {t("homeSearch.start")}
      </Button>
    </div>
  {/if}
  <div role="status">
    {#if search.complete && search.found.length === 0}
      <p><strong>{search.latest?.total === 0 ? t("homeSearch.noNetwork") : t("homeSearch.none")}</strong></p>
      <p class="small muted">{t("homeSearch.closed")}</p>
      {#if !server.isUsed}<LocalNetworkHint />{/if}
    {/if}
    <ul class="stack">
      {#each search.found as one (one.url)}
        {@const execution = settings.executionOffer(one)}
        <li class="row">
          <div>
            <p><strong class="number">{one.url}</strong> {beaconWord(one.state)}</p>
            <p class="small muted">{[one.network, one.version].filter((fact) => fact !== null).join(" · ")}</p>
            {#if execution}<p class="small muted">{t("beaconChoice.execution", { url: execution })}</p>{/if}
            {#if one.error !== null}<p class="small">{one.error}</p>{/if}
          </div>
          {#if !used.includes(one.url)}
            <Button
              small
              kind="first"
              label={t(execution ? "beaconChoice.useBothLabel" : "beaconChoice.useLabel", { url: one.url })}
              disabled={settings.busy}
              onclick={() => {
                onuse(one.url, execution);
              }}
            >
              {t(execution ? "beaconChoice.useBoth" : "beaconChoice.use")}
            </Button>
          {/if}
        </li>
      {/each}
    </ul>
  </div>
  <ErrorCard error={search.error} />
</div>

<style>
  progress {
    width: min(100%, 20rem);
    accent-color: var(--accent);
  }
  p {
    overflow-wrap: anywhere;
  }
</style>
