<script lang="ts">
  import type { FoundBeacon } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import LocalNetworkHint from "../../components/LocalNetworkHint.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { CLIENTS_TAB, clientsOf } from "../../model/clients";
  import { Query } from "../../model/query.svelte";
  import { followSettings } from "../../model/settings.svelte";
  import { beaconWord } from "../../model/words";
  import BeaconGuide from "./BeaconGuide.svelte";
  import Saved from "./Saved.svelte";
  import SearchHome from "./SearchHome.svelte";
  import StackHelp from "./StackHelp.svelte";

  /**
   * Lets the user manage the node's beacon nodes: reorder or remove the current ones, search for more, or add a URL.
   *
   * `onsetup` is called when the user asks Hearth to set up the clients. Without it, that button opens the Clients tab.
   * `onexecution` is called when an execution client was saved along with a beacon node.
   */
  let { onsetup, onexecution }: { onsetup?: () => void; onexecution?: () => void } = $props();
  const app = useApp();
  const settings = followSettings(app);
  const search = new Query(app.backend, "find_beacons");
  const id = $props.id();
  let typedUrl = $state("");

  /** The beacon node URLs in the settings, in order of preference. */
  const savedUrls = $derived(settings.reply?.settings.beacon_nodes ?? []);
  /** The URLs set on the command line, which override the settings. */
  const commandLineUrls = $derived(
    settings.isGiven("beacon_nodes") ? (app.node.view?.beacons ?? []).map((beacon) => beacon.url) : [],
  );
  const searching = $derived(search.busy);
  const isFound = $derived((search.latest?.found.length ?? 0) > 0);
  /** The Ethereum clients that Hearth itself runs, if any. */
  const clients = $derived(clientsOf(app.node.view));
  const stage = $derived(clients?.stage);
  // The node adds its own beacon node to the settings, so reload them whenever the clients reach a new stage.
  $effect(() => {
    if (stage !== undefined) void settings.load();
  });

  /** Tests these URLs. With an empty list, the node searches for beacon nodes on its own computer. */
  function searchAt(urls: string[]): void {
    void search.ask({ urls });
  }

  function describeBeacon(found: FoundBeacon): string {
    const { url: at, network, latency_ms } = found;
    const latency = latency_ms === null ? null : `${latency_ms} ms`;
    return [network, at, latency].filter((fact) => fact !== null).join(" · ");
  }

  /** Adds a beacon node, and optionally an execution client. Returns `false` if that fails. */
  async function addBeacon(beacon: string, execution?: string): Promise<boolean> {
    // Saving replaces the whole list, so it must be loaded first. Also reload before saving an execution client,
    // because another card may have set one in the meantime.
    const needsReload = settings.reply === null || execution !== undefined;
    if (needsReload && !(await settings.load())) return false;

    if (!savedUrls.includes(beacon) && !(await settings.useClients([...savedUrls, beacon], execution))) return false;

    if (execution !== undefined) onexecution?.();
    typedUrl = "";
    return true;
  }

  /** Adds the URL in the input field, if there is one. Returns `false` if the node rejects it. */
  export async function saveTyped(): Promise<boolean> {
    return typedUrl.trim() === "" || (await addBeacon(typedUrl.trim()));
  }

  /** Moves are queued, so that a click during a save applies to the result of that save. */
  let moveQueue: Promise<unknown> = Promise.resolve();

  /** Moves a beacon node `offset` places in the list, or removes it if `offset` is `null`. */
  function moveOrRemove(beacon: string, offset: number | null): void {
    moveQueue = moveQueue.then(() => {
      const index = savedUrls.indexOf(beacon);
      const order = savedUrls.filter((other) => other !== beacon);
      if (offset !== null && index >= 0) order.splice(Math.max(index + offset, 0), 0, beacon);
      return settings.change({ beacon_nodes: order });
    });
  }
</script>

<Card
  title={t("beaconChoice.title")}
  value={settings.reply === null
    ? undefined
    : (commandLineUrls.length > 0 ? commandLineUrls : savedUrls).join(", ") || t("settings.notSet")}
>
  <div class="stack">
    {#if clients !== null}<p>{clients.sentence} <a href={href(CLIENTS_TAB)}>{t("ownClients.open")}</a></p>{/if}
    {#if settings.reply === null}
      {#if !settings.busy}<p class="muted">{t("health.unknownNow")}</p>{/if}
    {:else if commandLineUrls.length > 0}
      <p>{t("beaconChoice.given", { urls: commandLineUrls.join(", ") })}</p>
    {:else if savedUrls.length === 0}
      {#if clients === null}
        <div class="row">
          <p>{t("beaconChoice.none")}</p>
          <Button
            kind={isFound || onsetup ? "plain" : "first"}
            onclick={() => {
              if (onsetup) onsetup();
              else app.router.go(CLIENTS_TAB);
            }}
          >
            {t("ownClients.setUp")}
          </Button>
        </div>
      {/if}
    {:else}
      <ol class="stack">
        {#each savedUrls as beacon, index (beacon)}
          <li class="row">
            <span class="number">{beacon}</span>
            <span class="muted small">{index === 0 ? t("beaconChoice.first") : t("beaconChoice.spare")}</span>
            {#if index > 0}
              <Button
                small
                label={t("beaconChoice.earlierLabel", { url: beacon })}
                onclick={() => {
                  moveOrRemove(beacon, -1);
                }}
              >
                {t("beaconChoice.earlier")}
              </Button>
            {/if}
            <Button
              small
              label={t("beaconChoice.removeLabel", { url: beacon })}
              disabled={settings.busy}
              onclick={() => {
                moveOrRemove(beacon, null);
              }}
            >
              {t("beaconChoice.remove")}
            </Button>
          </li>
        {/each}
      </ol>
    {/if}
    <Saved {settings} />
    <div role="status">
      {#if searching}
        <p>{t("beaconChoice.looking")}</p>
      {:else if search.answer.kind === "done"}
        {const { found, looked_at: where } = $derived(search.answer.reply)}
        {#if found.length === 0}
          <p><strong>{t("beaconChoice.noAnswer")}</strong></p>
          <p class="small muted">{t("beaconChoice.lookedAt", { where: where.join(", ") })}</p>
          <p>{t("beaconChoice.guide")}</p>
        {/if}
        <ul class="stack">
          {#each found as beacon (beacon.url)}
            {const execution = $derived(settings.executionOffer(beacon))}
            <li class="row">
              <div>
                <p>
                  <strong>
                    {beacon.version === null
                      ? beacon.url
                      : t("beaconChoice.found", { name: beacon.version.split("/")[0] ?? "" })}
                  </strong>
                  {beaconWord(beacon.state)}
                </p>
                <p class="small muted">{describeBeacon(beacon)}</p>
                {#if execution}<p class="small muted">{t("beaconChoice.execution", { url: execution })}</p>{/if}
                {#if beacon.error !== null}<p class="small">{beacon.error}</p>{/if}
              </div>
              {#if savedUrls.includes(beacon.url)}
                <span class="muted">{t("beaconChoice.inUse")}</span>
              {:else if typedUrl.trim() === ""}
                <Button
                  small
                  kind={onsetup ? "plain" : "first"}
                  label={t(execution ? "beaconChoice.useBothLabel" : "beaconChoice.useLabel", { url: beacon.url })}
                  disabled={settings.busy}
                  onclick={() => {
                    void addBeacon(beacon.url, execution);
                  }}
                >
                  {t(execution ? "beaconChoice.useBoth" : "beaconChoice.use")}
                </Button>
              {/if}
            </li>
          {/each}
        </ul>
        {#if !app.server.isUsed && found.some((beacon) => beacon.state === "silent")}<LocalNetworkHint />{/if}
      {/if}
    </div>
    <div>
      <Button
        disabled={searching}
        onclick={() => {
          searchAt([]);
        }}
      >
        {t("beaconChoice.look")}
      </Button>
    </div>
    <Form>
      <label for={id}>{t("beaconChoice.url")}</label>
      <input {id} type="url" spellcheck="false" autocomplete="off" aria-describedby="{id}-hint" bind:value={typedUrl} />
      <p id="{id}-hint" class="small muted">{t("beaconChoice.urlHint")}</p>
      <div class="row">
        <Button
          disabled={searching || typedUrl.trim() === ""}
          describedby="{id}-hint"
          onclick={() => {
            searchAt([typedUrl.trim()]);
          }}
        >
          {t("beaconChoice.test")}
        </Button>
        <Button
          submits
          disabled={settings.busy || typedUrl.trim() === ""}
          describedby="{id}-hint"
          onclick={() => {
            void addBeacon(typedUrl.trim());
          }}
        >
          {t("beaconChoice.add")}
        </Button>
      </div>
    </Form>
    <ErrorCard error={search.error} />
    <SearchHome
      used={savedUrls}
      {settings}
      onuse={(found, execution) => {
        void addBeacon(found, execution);
      }}
    />
    {#if clients === null}<StackHelp />{/if}
  </div>
</Card>
{#if settings.reply !== null && savedUrls.length + commandLineUrls.length === 0 && clients === null}<BeaconGuide />{/if}

<style>
  label {
    font-weight: 600;
  }
  input {
    width: 100%;
    max-width: 32rem;
    min-height: 2.5rem;
    font-family: var(--font-mono);
    font-size: var(--size-1);
  }
  .number,
  p {
    overflow-wrap: anywhere;
  }
</style>
