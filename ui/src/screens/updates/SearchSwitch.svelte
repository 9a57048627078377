<script lang="ts">
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Switch from "../../components/Switch.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { followSettings } from "../../model/settings.svelte";

  /** Whether the node looks for releases by itself, and whether it uses previews, if the publisher has some. */
  let { hasPreviews }: { hasPreviews: boolean } = $props();
  const settings = followSettings(useApp());
  const on = $derived(settings.reply?.settings.check_updates ?? null);
  const previews = $derived(settings.reply?.settings.preview_releases ?? null);
</script>

{#if on !== null}
  <Switch
    label={t("updates.search")}
    {on}
    busy={settings.busy}
    onchange={(wanted) => void settings.change({ check_updates: wanted })}
  >
    <p>{t("updates.searchText")}</p>
  </Switch>
{/if}
{#if hasPreviews && previews !== null}
  <Switch
    label={t("updates.previews")}
    on={previews}
    busy={settings.busy}
    onchange={(wanted) => void settings.change({ preview_releases: wanted })}
  >
    <p>{t("updates.previewsText")}</p>
  </Switch>
{/if}
<ErrorCard error={settings.error} />
