<script lang="ts">
  import type { NodeSettings } from "$api";
  import type { Snippet } from "svelte";

  import Card from "../../components/Card.svelte";
  import Notice from "../../components/Notice.svelte";
  import { t } from "../../lib/messages";
  import type { SettingsModel } from "../../model/settings.svelte";

  /**
   * A card that shows saved settings. If the command line overrides one of them, the card says so, because the node
   * then uses a different value.
   */
  let {
    settings,
    fields,
    title,
    value,
    children,
  }: {
    settings: SettingsModel;
    /** The settings that the card shows. */
    fields: readonly (keyof NodeSettings)[];
    title?: string;
    /** A summary of the saved settings, to show while the card is collapsed. */
    value?: string | undefined;
    children: Snippet;
  } = $props();
  const isOverridden = $derived(fields.some((field) => settings.isGiven(field)));
</script>

<Card {title} value={isOverridden ? t("settings.overridden") : value}>
  <div class="stack">
    {#if isOverridden}
      <Notice tone="warning" announced={false}><p>{t("settings.overriddenText")}</p></Notice>
    {/if}
    {@render children()}
  </div>
</Card>
