<script lang="ts">
  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import type { SettingsModel } from "../../model/settings.svelte";

  /** Adds the public relays of Obol, through which operators with Charon meet. Always says what a relay learns. */
  let { settings }: { settings: SettingsModel } = $props();
  const kept = $derived(settings.reply?.settings.relays ?? []);
  // Older nodes do not send them.
  const missing = $derived((settings.reply?.obol_relays ?? []).filter((relay) => !kept.includes(relay)));
  const learns = $derived(settings.reply?.relay_learns ?? "");
</script>

{#if missing.length > 0}
  <div class="stack gap-2">
    <p>{t("obolRelays.text")} {learns}</p>
    <div>
      <Button
        disabled={settings.busy}
        onclick={() => {
          void settings.change({ relays: [...kept, ...missing] });
        }}
      >
        {t("reach.useObol")}
      </Button>
    </div>
  </div>
{:else if learns !== ""}
  <p class="small muted">{learns}</p>
{/if}
