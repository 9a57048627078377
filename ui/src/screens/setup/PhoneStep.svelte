<script lang="ts">
  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { ChannelsModel } from "../../model/channels.svelte";
  import { channelWord } from "../../model/words";
  import AddChannel from "../node/AddChannel.svelte";
  import DeliveryCheck from "../node/DeliveryCheck.svelte";
  import PhoneAlerts from "../node/PhoneAlerts.svelte";
  import HeartbeatStep from "./HeartbeatStep.svelte";
  import Later from "./Later.svelte";
  import { screenAfter } from "./path";
  import Question from "./Question.svelte";

  /** Sets up alerts on the user's phone, and then the heartbeat if the node runs on a server. */
  const app = useApp();
  const model = new ChannelsModel(app.backend);
  let form = $state<"phone" | "other" | "heartbeat">("phone");
  $effect(() => {
    if (app.node.connected) void model.load();
  });

  /** The newest notification channel whose last message didn't fail. There's none while a test is running. */
  const workingChannel = $derived.by(() => {
    if (model.doing === "test") return undefined;
    return model.channels?.findLast(({ last }) => (last?.error ?? null) === null);
  });

  function finishAlerts(): void {
    if (app.server.isUsed && model.heartbeat === null) form = "heartbeat";
    else leave();
  }

  function leave(): void {
    app.router.go(screenAfter("phone", app));
  }
</script>

{#if form === "heartbeat"}
  <HeartbeatStep {model} ondone={leave} />
{:else}
  <Question title={t("setup.phone")} sentence={app.server.isUsed ? t("setup.phoneOfServer") : t("setup.phoneText")}>
    {#if workingChannel !== undefined && model.done === "test"}
      {const { id } = $derived(workingChannel)}
      <DeliveryCheck onarrived={finishAlerts} onmissing={() => void model.remove(id)} />
    {:else if workingChannel !== undefined}
      <p class="lead">{t("setup.phoneOn", { channel: channelWord(workingChannel.kind) })}</p>
      <div><Button kind="first" onclick={finishAlerts}>{t("forming.goThere")}</Button></div>
    {:else if form === "other"}
      <AddChannel {model} leads />
      <div class="buttons">
        <Button kind="quiet" onclick={() => (form = "phone")}>{t("setup.useQrCode")}</Button>
        <Later step="phone" />
      </div>
    {:else}
      <PhoneAlerts onarrived={finishAlerts}>
        <Button kind="quiet" onclick={() => (form = "other")}>{t("setup.otherChannel")}</Button>
        <Later step="phone" />
      </PhoneAlerts>
    {/if}
    <ErrorCard error={model.error} />
    <p role="status">
      {#if model.doing === "test"}{t("channels.testing")}
      {:else if model.done === "test"}{t("channels.arrived")}
      {:else if model.done === "remove"}{t("setup.checkTopic")}{/if}
    </p>
  </Question>
{/if}
