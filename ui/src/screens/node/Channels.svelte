<script lang="ts">
  import type { ChannelView, Severity } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Folds from "../../components/Folds.svelte";
  import { focusTitle } from "../../lib/focus";
  import { when } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { ChannelsModel } from "../../model/channels.svelte";
  import { channelWord, severityWord } from "../../model/words";
  import AddChannel from "./AddChannel.svelte";
  import Digest from "./Digest.svelte";
  import Heartbeat from "./Heartbeat.svelte";
  import PhoneAlerts from "./PhoneAlerts.svelte";
  import QuietHours from "./QuietHours.svelte";

  /**
   * Lists the notification channels, which deliver alerts to other devices, with forms for more channels and related
   * settings. A channel's `least` is the lowest severity that it receives.
   */
  const SEVERITIES: Severity[] = ["info", "warning", "critical"];
  const app = useApp();
  const model = new ChannelsModel(app.backend);
  const id = $props.id();
  const busy = $derived(model.doing !== null);
  const hasNone = $derived(model.channels?.length === 0);
  let showsPhoneSetup = $state(false);
  const statusText = $derived.by(() => {
    if (model.doing === "test") return t("channels.testing");
    switch (model.done) {
      case "test":
        return t("channels.arrived");
      case "change":
      case "settings":
        return t("node.saved");
      case "remove":
        return t("channels.removed");
      default:
        return "";
    }
  });
  $effect(() => {
    if (app.node.connected) void model.load();
  });

  /**
   * Saves a channel's minimum severity, and resets the menu to the saved value until the node confirms the change.
   * Otherwise a failed change would stay selected, and the user couldn't select it again to retry.
   */
  function setMinSeverity({ id: number, least }: ChannelView, menu: HTMLSelectElement): void {
    void model.change(number, menu.value as Severity);
    menu.value = least;
  }

  async function showNewPhone(): Promise<void> {
    await model.load();
    showsPhoneSetup = false;
    focusTitle();
  }

  function describeLastDelivery({ last: delivery }: ChannelView): string {
    if (delivery === null) return t("channels.nothingYet");
    const moment = when(delivery.at_ms, app.node.nowMs);
    return delivery.error === null
      ? t("channels.lastArrived", { when: moment })
      : t("channels.lastFailed", { when: moment, error: delivery.error });
  }
</script>

<div class="stack gap-2">
  <Card title={hasNone ? t("channels.none") : t("channels.title")}>
    <div class="stack gap-2">
      <p class="muted">{t("channels.text")}</p>
      <ul class="stack">
        {#each model.channels ?? [] as channel (channel.id)}
          {const name = $derived(`${channelWord(channel.kind)} ${channel.goes_to}`)}
          <li class="row">
            <div class="what">
              <p><strong>{channelWord(channel.kind)}</strong> <span class="number">{channel.goes_to}</span></p>
              <p class={["small", { muted: (channel.last?.error ?? null) === null }]}>
                {describeLastDelivery(channel)}
              </p>
            </div>
            <label for="{id}-{channel.id}">{t("channels.least")}</label>
            <select
              id="{id}-{channel.id}"
              aria-label={t("channels.leastOf", { name })}
              value={channel.least}
              disabled={busy}
              onchange={(event) => {
                setMinSeverity(channel, event.currentTarget);
              }}
            >
              {#each SEVERITIES as severity (severity)}<option value={severity}>{severityWord(severity)}</option>{/each}
            </select>
            <Button
              small
              label={t("channels.testLabel", { name })}
              disabled={busy}
              onclick={() => {
                void model.test(channel.id);
              }}
            >
              {t("channels.test")}
            </Button>
            <Button
              small
              label={t("channels.removeLabel", { name })}
              disabled={busy}
              onclick={() => {
                void model.remove(channel.id);
              }}
            >
              {t("channels.remove")}
            </Button>
          </li>
        {/each}
      </ul>
      {#if hasNone || showsPhoneSetup}
        <PhoneAlerts onarrived={() => void showNewPhone()} />
      {:else if model.channels !== null}
        <div><Button small onclick={() => (showsPhoneSetup = true)}>{t("channels.addPhone")}</Button></div>
      {/if}
      <p role="status">{statusText}</p>
      <ErrorCard error={model.error} />
    </div>
  </Card>
  <Folds>
    <AddChannel {model} />
    <Heartbeat {model} />
    <QuietHours {model} />
    <Digest {model} />
  </Folds>
</div>

<style>
  .what {
    flex: 1 1 16rem;
  }
  p {
    overflow-wrap: anywhere;
  }
</style>
