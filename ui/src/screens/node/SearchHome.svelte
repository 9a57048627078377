<script lang="ts">
  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import LocalNetworkHint from "../../components/LocalNetworkHint.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { HomeSearch } from "../../model/home-search.svelte";
  import type { SettingsModel } from "../../model/settings.svelte";
  import { beaconWord } from "../../model/words";

  /**
   * Searches the home network for beacon nodes, but only when the user clicks the button. `used` lists the URLs that
   * are already in the settings. `onuse` gets the chosen one, and the URL of an execution client found with it.
   */
  let {
    used,
    settings,
    onuse,
  }: { used: readonly string[]; settings: SettingsModel; onuse: (url: string, execution?: string) => void } = $props();
  const { backend, server } = useApp();
  const search = new HomeSearch(backend);
  const id = $props.id();
  // Stop searching when the component is destroyed.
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
      {#each search.found as beacon (beacon.url)}
        {const execution = $derived(settings.executionOffer(beacon))}
        <li class="row">
          <div>
            <p><strong class="number">{beacon.url}</strong> {beaconWord(beacon.state)}</p>
            <p class="small muted">{[beacon.network, beacon.version].filter((fact) => fact !== null).join(" · ")}</p>
            {#if execution}<p class="small muted">{t("beaconChoice.execution", { url: execution })}</p>{/if}
            {#if beacon.error !== null}<p class="small">{beacon.error}</p>{/if}
          </div>
          {#if !used.includes(beacon.url)}
            <Button
              small
              kind="first"
              label={t(execution ? "beaconChoice.useBothLabel" : "beaconChoice.useLabel", { url: beacon.url })}
              disabled={settings.busy}
              onclick={() => {
                onuse(beacon.url, execution);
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
