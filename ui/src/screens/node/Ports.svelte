<script lang="ts">
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { followSettings } from "../../model/settings.svelte";
  import ListSetting from "./ListSetting.svelte";
  import ObolRelays from "./ObolRelays.svelte";
  import SettingsCard from "./SettingsCard.svelte";

  /** The settings card for how other operators reach this node: its listen addresses and relays. */
  const settings = followSettings(useApp());
</script>

<SettingsCard {settings} fields={["listen", "relays"]} title={t("ports.title")}>
  <div class="stack">
    <p>{t("ports.text")}</p>
    <ListSetting
      {settings}
      label={t("ports.listen")}
      hint={t("ports.listenHint")}
      kept={settings.reply?.settings.listen ?? []}
      off={t("ports.off")}
      save={(listen) => settings.change({ listen })}
    />
    <ListSetting
      {settings}
      label={t("ports.relays")}
      hint={t("ports.relaysHint")}
      kept={settings.reply?.settings.relays ?? []}
      off={t("ports.noRelays")}
      save={(relays) => settings.change({ relays })}
    />
    <ObolRelays {settings} />
  </div>
</SettingsCard>
