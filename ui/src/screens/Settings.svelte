<script lang="ts">
  import Button from "../components/Button.svelte";
  import Card from "../components/Card.svelte";
  import Head from "../components/Head.svelte";
  import Segmented from "../components/Segmented.svelte";
  import { t } from "../lib/messages";
  import type { SettingsTab } from "../lib/router";
  import { unreachable } from "../lib/unreachable";
  import { useApp } from "../model/app.svelte";
  import DisclosureCards from "./disclosure/DisclosureCards.svelte";
  import Beacons from "./health/Beacons.svelte";
  import Checks from "./health/Checks.svelte";
  import Advanced from "./node/Advanced.svelte";
  import BeaconChoice from "./node/BeaconChoice.svelte";
  import Channels from "./node/Channels.svelte";
  import Contacts from "./node/Contacts.svelte";
  import ExecutionClient from "./node/ExecutionClient.svelte";
  import ExplainDuties from "./node/ExplainDuties.svelte";
  import ExplorerChoice from "./node/ExplorerChoice.svelte";
  import KeepRunning from "./node/KeepRunning.svelte";
  import NameChoice from "./node/NameChoice.svelte";
  import ObolApi from "./node/ObolApi.svelte";
  import Ports from "./node/Ports.svelte";
  import TimeServers from "./node/TimeServers.svelte";

  let { tab }: { tab: Exclude<SettingsTab, "clients"> } = $props();
  const app = useApp();
  const { node, preferences } = app;
  /** While the node opens its clusters, it has not listed its beacon nodes. The view then looks as if there were none. */
  const opens = $derived(node.isAwaited(null));
</script>

<Head
  title={t(`settings.tab.${tab}`)}
  sentence={tab === "general" ? t("settings.sentence") : undefined}
  more={tab === "node" ? node.restart : null}
>
  {#if tab === "node"}
    <div class="buttons gap-2">
      <Button small onclick={() => (app.dialog = "restart")}>{t("restart.open")}</Button>
      <Button small onclick={() => (app.dialog = "stop")}>{t("stop.open")}</Button>
    </div>
  {/if}
</Head>
{#if tab === "node"}
  <div class="stack gap-4"><BeaconChoice /><NameChoice /><ExecutionClient /><Ports /><KeepRunning /></div>
{:else if tab === "checks"}
  <div class="stack gap-4">
    {#if node.view !== null && !opens}<Beacons
        beacons={node.view.beacons}
        stale={node.stale}
        technical={preferences.technical}
      />{/if}
    <Checks
      checks={(node.view?.checks ?? []).filter(({ measured }) => !opens || measured.check !== "beacon_node")}
      stale={node.stale}
    />
  </div>
{:else if tab === "alerts"}
  <div class="stack gap-4"><Channels /><Contacts /></div>
{:else if tab === "privacy"}
  <div class="stack gap-4"><DisclosureCards /><TimeServers /><ExplorerChoice /><ExplainDuties /><ObolApi /></div>
{:else if tab === "general"}
  <Card>
    <div class="rows">
      <div>
        <p><strong>{t("settings.theme")}</strong><br /><span class="muted">{t("settings.themeText")}</span></p>
        <Segmented
          legend={t("settings.theme")}
          value={preferences.theme}
          options={[
            { value: "system", label: t("settings.system") },
            { value: "light", label: t("settings.light") },
            { value: "dark", label: t("settings.dark") },
          ]}
          onchange={(theme) => (preferences.theme = theme)}
        />
      </div>
      <div>
        <p><strong>{t("settings.motion")}</strong><br /><span class="muted">{t("settings.motionText")}</span></p>
        <Segmented
          legend={t("settings.motion")}
          value={preferences.motion}
          options={[
            { value: "system", label: t("settings.system") },
            { value: "less", label: t("settings.lessMotion") },
          ]}
          onchange={(motion) => (preferences.motion = motion)}
        />
      </div>
      <div>
        <p>
          <strong>{t("settings.technical")}</strong><br /><span class="muted">{t("settings.technicalText")}</span>
        </p>
        <Segmented
          legend={t("settings.technical")}
          value={preferences.technical ? "on" : "off"}
          options={[
            { value: "off", label: t("settings.off") },
            { value: "on", label: t("settings.on") },
          ]}
          onchange={(chosen) => (preferences.technical = chosen === "on")}
        />
      </div>
    </div>
  </Card>
{:else if tab === "advanced"}
  <Advanced />
{:else}
  {unreachable(tab)}
{/if}

<style>
  .rows {
    display: grid;
    gap: var(--space-5);
  }
  .rows > div {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: space-between;
    gap: var(--space-3);
  }
</style>
