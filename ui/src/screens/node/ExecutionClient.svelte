<script lang="ts">
  import Disclosure from "../../components/Disclosure.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { followSettings, type SettingsModel } from "../../model/settings.svelte";
  import ListSetting from "./ListSetting.svelte";
  import SettingsCard from "./SettingsCard.svelte";

  /** The settings card for the execution client's URL. The node uses that client to read contracts, including SSV's. */
  let {
    settings: parentSettings,
  }: {
    /** The parent's settings model, if the parent needs to see changes. Otherwise the card loads its own. */
    settings?: SettingsModel;
  } = $props();
  // The parent never replaces its model, so it's safe to capture the initial value.
  // svelte-ignore state_referenced_locally
  const settings = parentSettings ?? followSettings(useApp());
  const savedUrl = $derived(settings.reply?.settings.execution_client ?? null);
  const logUrl = $derived(settings.reply?.settings.log_client ?? null);
</script>

<SettingsCard {settings} fields={["execution_client"]} title={t("executionClient.title")} value={savedUrl ?? undefined}>
  <div class="stack">
    <p>{t("executionClient.text")}</p>
    {#if settings.reply !== null && !settings.hasExecutionClient}<p>{t("executionClient.without")}</p>{/if}
    <ListSetting
      {settings}
      label={t("executionClient.address")}
      hint={t("executionClient.hint")}
      kept={savedUrl === null ? [] : [savedUrl]}
      off={t("executionClient.off")}
      save={(addresses) => settings.change({ execution_client: addresses.join(" ") })}
    />
    {#if settings.hasExecutionClient || logUrl !== null}
      <Disclosure title={t("executionClient.pruned")}>
        <p>{t("executionClient.prunedText")}</p>
        <ListSetting
          {settings}
          label={t("executionClient.logAddress")}
          hint={t("executionClient.logHint")}
          kept={logUrl === null ? [] : [logUrl]}
          off={t("executionClient.logOff")}
          save={(addresses) => settings.change({ log_client: addresses.join(" ") })}
        />
      </Disclosure>
    {/if}
  </div>
</SettingsCard>
