<script lang="ts">
  import type { HeartbeatView } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Form from "../../components/Form.svelte";
  import TextField from "../../components/TextField.svelte";
  import { when } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { ChannelsModel } from "../../model/channels.svelte";

  /** Regular calls to a monitoring service, which notices when this computer fails. */
  let { model }: { model: ChannelsModel } = $props();
  const app = useApp();
  const busy = $derived(model.doing !== null);
  let url = $state("");

  function summary({ goes_to: server, last, withheld }: HeartbeatView): string {
    if (withheld !== null) return t("heartbeat.withheld", { server, reason: withheld });
    if (last === null) return t("heartbeat.on", { server });
    const moment = when(last.at_ms, app.node.nowMs);
    return last.error === null
      ? t("heartbeat.arrived", { server, when: moment })
      : t("heartbeat.failed", { server, when: moment, error: last.error });
  }
  async function turnOn(): Promise<void> {
    if (await model.setHeartbeat(url.trim())) url = "";
  }
</script>

{#if model.settings !== null}
  <Card title={t("heartbeat.title")} value={model.heartbeat === null ? t("settings.off") : t("settings.on")}>
    <div class="stack">
      <p>{t("heartbeat.text")}</p>
      <p role="status">{model.heartbeat === null ? t("heartbeat.off") : summary(model.heartbeat)}</p>
      {#if model.heartbeat === null}
        <Form>
          <TextField kind="password" label={t("heartbeat.address")} bind:value={url} hint={t("heartbeat.hint")} />
          <div>
            <Button submits disabled={busy || url.trim() === ""} onclick={() => void turnOn()}>
              {t("heartbeat.turnOn")}
            </Button>
          </div>
        </Form>
      {:else}
        <div>
          <Button disabled={busy} onclick={() => void model.setHeartbeat(null)}>{t("heartbeat.turnOff")}</Button>
        </div>
      {/if}
      <p class="small muted">{t("heartbeat.when")}</p>
    </div>
  </Card>
{/if}

<style>
  p {
    overflow-wrap: anywhere;
  }
</style>
