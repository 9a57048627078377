<script lang="ts">
  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { followSettings } from "../../model/settings.svelte";
  import SettingsCard from "./SettingsCard.svelte";

  /**
   * The settings card for Obol's API, through which the node can exchange partial signatures with operators who run
   * Charon. It's off until the user turns it on.
   */
  const settings = followSettings(useApp());
  const url = $derived(settings.reply?.settings.obol_api ?? "");
  let typed = $state("https://api.obol.tech/v1");
</script>

{#if settings.reply !== null}
  <SettingsCard
    {settings}
    fields={["obol_api"]}
    title={t("obolApi.title")}
    value={url === "" ? t("settings.off") : t("settings.on")}
  >
    <div class="stack">
      <p>{t("obolApi.text")}</p>
      <p>{t("obolApi.sent")}</p>
      {#if !settings.isGiven("obol_api")}
        <p role="status"><strong>{url === "" ? t("obolApi.off") : t("obolApi.on", { url })}</strong></p>
      {/if}
      {#if url === ""}
        <Form>
          <TextField mono label={t("obolApi.address")} bind:value={typed} />
          <div>
            <Button
              submits
              disabled={settings.busy || typed.trim() === ""}
              onclick={() => void settings.change({ obol_api: typed.trim() })}
            >
              {t("obolApi.turnOn")}
            </Button>
          </div>
        </Form>
      {:else}
        <div>
          <Button disabled={settings.busy} onclick={() => void settings.change({ obol_api: "" })}>
            {t("obolApi.turnOff")}
          </Button>
        </div>
      {/if}
      <ErrorCard error={settings.error} />
    </div>
  </SettingsCard>
{/if}

<style>
  p {
    overflow-wrap: anywhere;
  }
</style>
