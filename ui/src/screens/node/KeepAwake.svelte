<script lang="ts">
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Switch from "../../components/Switch.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { followSettings } from "../../model/settings.svelte";

  /** Sleep of the computer while validators are active, and the end of its battery. */
  const app = useApp();
  const settings = followSettings(app);
  const kept = $derived(settings.reply?.settings ?? null);
  const awake = $derived(app.node.view?.node.awake ?? null);
  const hasBattery = $derived(
    (app.node.view?.checks ?? []).some(
      ({ measured }) => measured.check === "power" && ["mains", "battery"].includes(measured.source),
    ),
  );
  const USUAL_LIMIT = 10;
</script>

{#if kept !== null}
  <Switch
    label={t("awake.title")}
    on={kept.keep_awake !== false}
    busy={settings.busy}
    onchange={(on) => void settings.change({ keep_awake: on })}
  >
    <p>{t("awake.text")}</p>
    {#if awake?.kind === "refused"}<p>{t("awake.refused", { reason: awake.reason })}</p>{/if}
  </Switch>
  {#if hasBattery}
    <Switch
      label={t("awake.battery")}
      on={kept.battery_limit > 0}
      busy={settings.busy}
      onchange={(on) => void settings.change({ battery_limit: on ? USUAL_LIMIT : 0 })}
    >
      <p>{t("awake.batteryText", { percent: kept.battery_limit > 0 ? kept.battery_limit : USUAL_LIMIT })}</p>
    </Switch>
  {/if}
{/if}
<ErrorCard error={settings.error} />
