<script lang="ts">
  import type { UiError } from "$api";
  import type { Snippet } from "svelte";

  import Button from "../../components/Button.svelte";
  import Copy from "../../components/Copy.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { ChannelsModel, NTFY_SERVER, randomTopic } from "../../model/channels.svelte";
  import { Query } from "../../model/query.svelte";
  import QrCode from "../forming/QrCode.svelte";
  import DeliveryCheck from "./DeliveryCheck.svelte";

  /**
   * Sets up phone alerts through a random ntfy topic, which needs no account. The user scans a QR code, sends a test
   * alert, and confirms that it arrived. `children` adds more buttons next to the main one.
   */
  let { onarrived, children }: { onarrived: () => void; children?: Snippet } = $props();
  const PHONES = (["android", "iphone"] as const).map((value) => ({ value, label: t(`setup.phoneKind.${value}`) }));
  const { backend, node } = useApp();
  const model = new ChannelsModel(backend);
  const qrCodeQuery = new Query(backend, "link_code");
  const topic = randomTopic();

  let phone = $state<"android" | "iphone">("android");
  /** The new channel's ID, once its test alert has been sent. */
  let testedChannelId = $state<number | null>(null);
  let deliveryError = $state.raw<UiError | null>(null);

  // Only ntfy's Android app opens links, so an iPhone gets just the topic. An https link would subscribe the browser
  // instead of the app, and the browser misses alerts.
  $effect(() => {
    const link = phone === "android" ? `ntfy://${new URL(NTFY_SERVER).host}/${topic}` : topic;
    if (node.connected) void qrCodeQuery.ask({ link });
  });

  async function sendTest(): Promise<void> {
    deliveryError = null;
    // Adding a channel also sends it a test alert.
    const isAdded = await model.add({ kind: "ntfy", server: NTFY_SERVER, topic, token: null }, "warning");
    const added = model.channels?.at(-1);
    if (!isAdded || added === undefined) return;

    if (model.error === null) {
      testedChannelId = added.id;
      return;
    }

    // The test failed. Remove the channel, so that alerts don't appear to be set up.
    deliveryError = model.error;
    await model.remove(added.id);
  }

  async function removeChannel(id: number): Promise<void> {
    if (await model.remove(id)) testedChannelId = null;
  }
</script>

<div class="stack">
  <div class="subscribe">
    {#if qrCodeQuery.latest !== null}
      <div class="code"><QrCode code={qrCodeQuery.latest} label={t("setup.topicCode")} /></div>
    {/if}
    <div class="instructions stack gap-2">
      {#if qrCodeQuery.latest !== null}
        <Segmented legend={t("setup.phoneKind")} options={PHONES} value={phone} onchange={(kind) => (phone = kind)} />
      {/if}
      <p>{qrCodeQuery.latest === null ? t("setup.subscribe") : t(`setup.scan.${phone}`)}</p>
      <p>
        <span class="muted">{t("addChannel.topic")}</span>
        <span class="number">{topic}</span><Copy text={topic} what={t("addChannel.topic")} />
      </p>
    </div>
  </div>
  <p class="small muted">{t("setup.ntfyLearns")}</p>
  <ErrorCard error={model.error ?? deliveryError} />

  {#if testedChannelId === null}
    <div class="buttons">
      <Button kind="first" disabled={model.doing !== null} onclick={() => void sendTest()}>
        {t("setup.sendTest")}
      </Button>
      {@render children?.()}
    </div>
  {:else}
    {const id = $derived(testedChannelId)}
    <DeliveryCheck {onarrived} onmissing={() => void removeChannel(id)} />
  {/if}
  <p role="status">
    {#if model.doing === "test"}{t("channels.testing")}
    {:else if model.done === "test"}{t("channels.arrived")}
    {:else if model.done === "remove" && deliveryError === null}{t("setup.checkTopic")}{/if}
  </p>
</div>

<style>
  .subscribe {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--space-4);
  }
  .code {
    display: grid;
    width: 10rem;
  }
  .instructions {
    flex: 1 1 14rem;
    max-width: 28rem;
  }
</style>
