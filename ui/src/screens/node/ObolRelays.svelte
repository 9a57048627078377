<script lang="ts">
  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import type { SettingsModel } from "../../model/settings.svelte";

  /**
   * Offers to add Obol's public relays, which operators who run Charon connect through. The note about what a relay can
   * see stays visible after they've been added.
   */
  let { settings }: { settings: SettingsModel } = $props();
  const savedRelays = $derived(settings.reply?.settings.relays ?? []);
  const relaysToAdd = $derived((settings.reply?.obol_relays ?? []).filter((relay) => !savedRelays.includes(relay)));
  const privacyNote = $derived(settings.reply?.relay_learns ?? "");
</script>

{#if relaysToAdd.length > 0}
  <div class="stack gap-2">
    <p>{t("obolRelays.text")} {privacyNote}</p>
    <div>
      <Button
        disabled={settings.busy}
        onclick={() => {
          void settings.change({ relays: [...savedRelays, ...relaysToAdd] });
        }}
      >
        {t("reach.useObol")}
      </Button>
    </div>
  </div>
{:else if privacyNote !== ""}
  <p class="small muted">{privacyNote}</p>
{/if}
