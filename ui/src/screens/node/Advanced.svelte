<script lang="ts">
  import type { AppInfo } from "../../backend/backend";
  import Card from "../../components/Card.svelte";
  import Facts from "../../components/Facts.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { followSettings } from "../../model/settings.svelte";
  import Blocks from "./Blocks.svelte";
  import ListSetting from "./ListSetting.svelte";
  import SettingsCard from "./SettingsCard.svelte";

  /** The advanced node settings: block building, where the node's files are, and the metrics address. */
  const app = useApp();
  const settings = followSettings(app);
  let info = $state.raw<AppInfo | null>(null);
  const metricsAddress = $derived(settings.reply?.settings.metrics ?? null);
  const facts = $derived([
    { term: t("advanced.settings"), value: settings.reply?.file ?? t("unknown"), mono: true },
    ...(info !== null && info.log !== null ? [{ term: t("about.log"), value: info.log, mono: true }] : []),
  ]);
  void app.backend.app?.info().then(
    (found) => (info = found),
    () => (info = null),
  );
</script>

<Blocks />
<Card title={t("advanced.files")}>
  <div class="stack gap-4">
    <p>{t("advanced.filesText")}</p>
    <Facts {facts} />
    <p class="muted small">{t("advanced.logLevel")}</p>
  </div>
</Card>
<SettingsCard
  {settings}
  fields={["metrics"]}
  title={t("metrics.title")}
  value={settings.reply === null ? undefined : (metricsAddress ?? t("settings.off"))}
>
  <div class="stack gap-4">
    <p>{t("metrics.text")}</p>
    {#if !settings.isGiven("metrics")}
      <p role="status">{metricsAddress === null ? t("metrics.none") : t("metrics.at", { at: metricsAddress })}</p>
    {/if}
    <ListSetting
      {settings}
      label={t("metrics.address")}
      hint={t("metrics.hint")}
      kept={metricsAddress === null ? [] : [metricsAddress]}
      off={t("metrics.off")}
      save={(addresses) => settings.change({ metrics: addresses.join(" ") })}
    />
  </div>
</SettingsCard>
