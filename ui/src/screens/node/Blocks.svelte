<script lang="ts">
  import Card from "../../components/Card.svelte";
  import Switch from "../../components/Switch.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { followSettings } from "../../model/settings.svelte";
  import ListSetting from "./ListSetting.svelte";

  /** Builders and gas limit of the cluster's blocks. Each form shows the result of its own change. */
  const app = useApp();
  const [builders, gas] = [followSettings(app), followSettings(app)];
  const kept = $derived(builders.reply?.settings ?? null);
  const limit = $derived(gas.reply?.settings.gas_limit ?? null);
</script>

{#if kept !== null}
  <Card title={t("blocks.title")}>
    <div class="stack gap-4">
      <p>{t("blocks.text")}</p>
      <Switch
        label={t("blocks.builders")}
        on={kept.builders}
        busy={builders.busy}
        onchange={(on) => void builders.change({ builders: on })}
      >
        <p>{t("blocks.buildersText")}</p>
      </Switch>
      {#if kept.builders}
        <ListSetting
          settings={builders}
          label={t("blocks.urls")}
          hint={t("blocks.urlsHint")}
          kept={kept.builder_urls}
          off={t("blocks.urlsOff")}
          save={(urls) => builders.change({ builder_urls: urls })}
        />
      {/if}
      <ListSetting
        settings={gas}
        label={t("blocks.gasLimit")}
        hint={t("blocks.gasLimitHint")}
        kept={limit === null ? [] : [String(limit)]}
        off={t("blocks.gasLimitOff")}
        save={(digits) => gas.change({ gas_limit: digits.join("") })}
      />
    </div>
  </Card>
{/if}
