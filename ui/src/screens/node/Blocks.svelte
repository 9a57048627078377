<script lang="ts">
  import Notice from "../../components/Notice.svelte";
  import Switch from "../../components/Switch.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { followSettings } from "../../model/settings.svelte";
  import ClusterBuilders from "./ClusterBuilders.svelte";
  import ListSetting from "./ListSetting.svelte";
  import SettingsCard from "./SettingsCard.svelte";

  /** The settings for block proposals: whether to use builders, which ones, and the gas limit. */
  const app = useApp();
  // Two separate models, so that each form only shows the result of its own change.
  const builderSettings = followSettings(app);
  const gasSettings = followSettings(app);
  const saved = $derived(builderSettings.reply?.settings ?? null);
  const gasLimit = $derived(gasSettings.reply?.settings.gas_limit ?? null);
  const clusters = $derived((app.node.view?.clusters ?? []).filter((cluster) => !cluster.for_customers));
</script>

{#if saved !== null}
  <SettingsCard settings={builderSettings} fields={["builders", "builder_urls", "gas_limit"]} title={t("blocks.title")}>
    <div class="stack gap-4">
      <p>{t("blocks.text")}</p>
      <Switch
        label={t("blocks.builders")}
        on={saved.builders}
        busy={builderSettings.busy}
        onchange={(on) => void builderSettings.change({ builders: on })}
      >
        <p>{t("blocks.buildersText")}</p>
      </Switch>
      {#if clusters.some(({ shared }) => shared !== undefined)}
        <Notice tone="warning" announced={false}><p>{t("builders.sharedStake")}</p></Notice>
      {/if}
      {#if saved.builders || saved.builder_urls.length > 0}
        <ListSetting
          settings={builderSettings}
          label={t("blocks.urls")}
          hint={t("blocks.urlsHint")}
          kept={saved.builder_urls}
          off={t("blocks.urlsOff")}
          save={(urls) => builderSettings.change({ builder_urls: urls })}
        />
      {/if}
      {#each clusters as cluster (cluster.id)}
        {const builders = $derived(cluster.gloas.builders)}
        {#if builders !== undefined && (saved.builders || builders.support.length > 0)}
          <ClusterBuilders {cluster} {builders} nodeSettings={builderSettings} />
        {/if}
      {/each}
      <ListSetting
        settings={gasSettings}
        label={t("blocks.gasLimit")}
        hint={t("blocks.gasLimitHint")}
        kept={gasLimit === null ? [] : [String(gasLimit)]}
        off={t("blocks.gasLimitOff")}
        save={(digits) => gasSettings.change({ gas_limit: digits.join("") })}
      />
    </div>
  </SettingsCard>
{/if}
