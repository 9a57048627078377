<script lang="ts">
  import Card from "../../components/Card.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { followSettings, type SettingsModel } from "../../model/settings.svelte";
  import ListSetting from "./ListSetting.svelte";

  /** Address of the execution client, which shows contracts and SSV Network. */
  let {
    settings: shared,
  }: {
    /** Settings that the page uses as well. */
    settings?: SettingsModel;
  } = $props();
  // A page never replaces its model.
  // svelte-ignore state_referenced_locally
  const settings = shared ?? followSettings(useApp());
  const kept = $derived(settings.reply?.settings.execution_client ?? null);
</script>

<Card title={t("executionClient.title")} value={kept ?? undefined}>
  <div class="stack">
    <p>{t("executionClient.text")}</p>
    {#if settings.reply !== null && kept === null}<p>{t("executionClient.without")}</p>{/if}
    <ListSetting
      {settings}
      label={t("executionClient.address")}
      hint={t("executionClient.hint")}
      kept={kept === null ? [] : [kept]}
      off={t("executionClient.off")}
      save={(addresses) => settings.change({ execution_client: addresses.join(" ") })}
    />
  </div>
</Card>
