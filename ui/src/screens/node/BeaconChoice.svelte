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
   * Selection of beacon nodes: configured, found on this computer, or entered by address. `onsetup`: shows the offer
   * of clients on the same screen. `onexecution`: called after an execution client has been saved too.
   */
  let { onsetup, onexecution }: { onsetup?: () => void; onexecution?: () => void } = $props();
  const app = useApp();
  const settings = followSettings(app);
  const search = new Query(app.backend, "find_beacons");
  const id = $props.id();
  let url = $state("");
  const chosen = $derived(settings.reply?.settings.beacon_nodes ?? []);
  const given = $derived(settings.isGiven("beacon_nodes") ? (app.node.view?.beacons ?? []).map((one) => one.url) : []);
  const searching = $derived(search.busy);
  const isFound = $derived((search.latest?.found.length ?? 0) > 0);
  const clients = $derived(clientsOf(app.node.view));
  const stage = $derived(clients?.stage);
  // The node adds the address of its own beacon node to the settings.
  $effect(() => {
    if (stage !== undefined) void settings.load();
  });

  function look(urls: string[]): void {
    void search.ask({ urls });
  }
  function facts(found: FoundBeacon): string {
    const { url: at, network, latency_ms } = found;
    const latency = latency_ms === null ? null : `${latency_ms} ms`;
    return [network, at, latency].filter((fact) => fact !== null).join(" · ");
  }
  async function use(one: string, execution?: string): Promise<boolean> {
    // The new list replaces the stored one, so that must be known. Another card may have set an execution client.
    if ((settings.reply === null || execution !== undefined) && !(await settings.load())) return false;
    if (!chosen.includes(one) && !(await settings.useClients([...chosen, one], execution))) return false;
    if (execution !== undefined) onexecution?.();
    url = "";
    return true;
  }

  /** Adds the address that is typed. Returns `false` if the node refuses it. */
  export async function saveTyped(): Promise<boolean> {
    return url.trim() === "" || (await use(url.trim()));
  }

  /** The latest move. A click while it is saved applies to its result. */
  let moving: Promise<unknown> = Promise.resolve();

  /** Removes a beacon node, or moves it in the order. */
  function move(one: string, by: number | null): void {
    moving = moving.then(() => {
      const index = chosen.indexOf(one);
      const order = chosen.filter((other) => other !== one);
      if (by !== null && index >= 0) order.splice(Math.max(index + by, 0), 0, one);
      return settings.change({ beacon_nodes: order });
    });
  }
</script>

<Card
  title={t("beaconChoice.title")}
  value={settings.reply === null ? undefined : (given.length > 0 ? given : chosen).join(", ") || t("settings.notSet")}
>
  <div class="stack">
    {#if clients !== null}<p>{clients.sentence} <a href={href(CLIENTS_TAB)}>{t("ownClients.open")}</a></p>{/if}
    {#if settings.reply === null}
      {#if !settings.busy}<p class="muted">{t("health.unknownNow")}</p>{/if}
    {:else if given.length > 0}
      <p>{t("beaconChoice.given", { urls: given.join(", ") })}</p>
    {:else if chosen.length === 0}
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
        {#each chosen as one, index (one)}
          <li class="row">
            <span class="number">{one}</span>
            <span class="muted small">{index === 0 ? t("beaconChoice.first") : t("beaconChoice.spare")}</span>
            {#if index > 0}
              <Button
                small
                label={t("beaconChoice.earlierLabel", { url: one })}
                onclick={() => {
                  move(one, -1);
                }}
              >
                {t("beaconChoice.earlier")}
              </Button>
            {/if}
            <Button
              small
              label={t("beaconChoice.removeLabel", { url: one })}
              disabled={settings.busy}
              onclick={() => {
                move(one, null);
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
        {@const { found, looked_at: where } = search.answer.reply}
        {#if found.length === 0}
          <p><strong>{t("beaconChoice.noAnswer")}</strong></p>
          <p class="small muted">{t("beaconChoice.lookedAt", { where: where.join(", ") })}</p>
          <p>{t("beaconChoice.guide")}</p>
        {/if}
        <ul class="stack">
          {#each found as one (one.url)}
            {@const execution = settings.executionOffer(one)}
            <li class="row">
              <div>
                <p>
                  <strong>
                    {one.version === null
                      ? one.url
                      : t("beaconChoice.found", { name: one.version.split("/")[0] ?? "" })}
                  </strong>
                  {beaconWord(one.state)}
                </p>
                <p class="small muted">{facts(one)}</p>
                {#if execution}<p class="small muted">{t("beaconChoice.execution", { url: execution })}</p>{/if}
                {#if one.error !== null}<p class="small">{one.error}</p>{/if}
              </div>
              {#if chosen.includes(one.url)}
                <span class="muted">{t("beaconChoice.inUse")}</span>
              {:else if url.trim() === ""}
                <Button
                  small
                  kind={onsetup ? "plain" : "first"}
                  label={t(execution ? "beaconChoice.useBothLabel" : "beaconChoice.useLabel", { url: one.url })}
                  disabled={settings.busy}
                  onclick={() => {
                    void use(one.url, execution);
                  }}
                >
                  {t(execution ? "beaconChoice.useBoth" : "beaconChoice.use")}
                </Button>
              {/if}
            </li>
          {/each}
        </ul>
        {#if !app.server.isUsed && found.some((one) => one.state === "silent")}<LocalNetworkHint />{/if}
      {/if}
    </div>
    <div>
      <Button
        disabled={searching}
        onclick={() => {
          look([]);
        }}
      >
        {t("beaconChoice.look")}
      </Button>
    </div>
    <Form>
      <label for={id}>{t("beaconChoice.url")}</label>
      <input {id} type="url" spellcheck="false" autocomplete="off" aria-describedby="{id}-hint" bind:value={url} />
      <p id="{id}-hint" class="small muted">{t("beaconChoice.urlHint")}</p>
      <div class="row">
        <Button
          disabled={searching || url.trim() === ""}
          describedby="{id}-hint"
          onclick={() => {
            look([url.trim()]);
          }}
        >
          {t("beaconChoice.test")}
        </Button>
        <Button
          submits
          disabled={settings.busy || url.trim() === ""}
          describedby="{id}-hint"
          onclick={() => {
            void use(url.trim());
          }}
        >
          {t("beaconChoice.add")}
        </Button>
      </div>
    </Form>
    <ErrorCard error={search.error} />
    <SearchHome
      used={chosen}
      {settings}
      onuse={(found, execution) => {
        void use(found, execution);
      }}
    />
    {#if clients === null}<StackHelp />{/if}
  </div>
</Card>
{#if settings.reply !== null && chosen.length + given.length === 0 && clients === null}<BeaconGuide />{/if}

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
