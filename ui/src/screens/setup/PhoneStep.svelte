<script lang="ts">
  import type { UiError } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Copy from "../../components/Copy.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { ChannelsModel, NTFY_SERVER, randomTopic } from "../../model/channels.svelte";
  import { Query } from "../../model/query.svelte";
  import { channelWord } from "../../model/words";
  import QrCode from "../forming/QrCode.svelte";
  import AddChannel from "../node/AddChannel.svelte";
  import Continue from "./Continue.svelte";
  import Later from "./Later.svelte";
  import Question from "./Question.svelte";

  /** The default is a random topic of ntfy, which needs no account. */
  const app = useApp();
  const model = new ChannelsModel(app.backend);
  const topic = randomTopic();
  const code = new Query(app.backend, "link_code");
  const PHONES = (["android", "iphone"] as const).map((value) => ({ value, label: t(`setup.phoneKind.${value}`) }));
  let phone = $state<"android" | "iphone">("android");
  let isOther = $state(false);
  let undelivered = $state.raw<UiError | null>(null);
  $effect(() => {
    if (app.node.connected) void model.load();
  });
  // Only the app for Android opens links. An address with https would subscribe the browser, which misses alerts.
  $effect(() => {
    const link = phone === "android" ? `ntfy://${new URL(NTFY_SERVER).host}/${topic}` : topic;
    if (app.node.connected) void code.ask({ link });
  });
  const busy = $derived(model.doing !== null || model.channels === null);
  const working = $derived(busy ? undefined : model.channels?.findLast(({ last }) => (last?.error ?? null) === null));

  async function send(): Promise<void> {
    undelivered = null;
    const isAdded = await model.add({ kind: "ntfy", server: NTFY_SERVER, topic, token: null }, "warning");
    const added = model.channels?.at(-1);
    if (!isAdded || model.error === null || added === undefined) return;
    // A channel that delivers nothing must not complete the step.
    undelivered = model.error;
    await model.remove(added.id);
  }
</script>

<Question title={t("setup.phone")} sentence={t("setup.phoneText")}>
  {#if app.server.isUsed}<p>{t("server.alerts")}</p>{/if}
  {#if working !== undefined && model.done !== "test"}
    <p class="lead">{t("setup.phoneOn", { channel: channelWord(working.kind) })}</p>
  {:else if isOther}
    {#if working === undefined}<AddChannel {model} />{/if}
  {:else}
    <Card>
      <div class="stack gap-2">
        {#if code.latest !== null}
          <Segmented
            legend={t("setup.phoneKind")}
            options={PHONES}
            value={phone}
            onchange={(chosen) => (phone = chosen)}
          />
        {/if}
        <p>{code.latest === null ? t("setup.subscribe") : t(`setup.scan.${phone}`)}</p>
        {#if code.latest !== null}<div class="code">
            <QrCode code={code.latest} label={t("setup.topicCode")} />
          </div>{/if}
        <p class="topic"><span class="number">{topic}</span><Copy text={topic} what={t("addChannel.topic")} /></p>
        <p class="small muted">{t("setup.ntfyLearns")}</p>
      </div>
    </Card>
  {/if}
  <ErrorCard error={model.error ?? (isOther ? null : undelivered)} />
  <div class="buttons">
    {#if working === undefined}
      {#if !isOther}
        <Button kind="first" disabled={busy} onclick={() => void send()}>{t("setup.sendTest")}</Button>
        <Button kind="quiet" onclick={() => (isOther = true)}>{t("setup.otherChannel")}</Button>
      {/if}
      <Later step="phone" />
    {:else if model.done === "test"}
      {@const { id } = working}
      <Continue step="phone" label={t("setup.arrived")} />
      <Button kind="quiet" onclick={() => void model.remove(id)}>{t("setup.notArrived")}</Button>
    {:else}
      <Continue step="phone" />
    {/if}
  </div>
  <p role="status">
    {#if model.doing === "test"}{t("channels.testing")}
    {:else if model.done === "test"}{t("channels.arrived")}
    {:else if model.done === "remove" && undelivered === null}{t("setup.checkTopic")}{/if}
  </p>
</Question>

<style>
  .topic {
    font-size: var(--size-4);
    text-align: center;
  }
  .code {
    display: grid;
    width: 10rem;
    margin-inline: auto;
  }
</style>
