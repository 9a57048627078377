<script lang="ts">
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { followSettings } from "../../model/settings.svelte";
  import ListSetting from "./ListSetting.svelte";
  import SettingsCard from "./SettingsCard.svelte";

  /**
   * The settings card that lists the hosts which the node contacts by default. The user can change or remove the time
   * servers here.
   */
  const settings = followSettings(useApp());
</script>

<SettingsCard
  {settings}
  fields={["time_servers"]}
  title={t("hosts.title")}
  value={settings.reply?.settings.time_servers.join(", ")}
>
  <div class="stack">
    <p>{t("hosts.text")}</p>
    <ListSetting
      {settings}
      label={t("hosts.time")}
      hint={t("hosts.timeHint")}
      kept={settings.reply?.settings.time_servers ?? []}
      off={t("hosts.off")}
      save={(servers) => settings.change({ time_servers: servers })}
    />
    <p>{t("hosts.others")}</p>
  </div>
</SettingsCard>
