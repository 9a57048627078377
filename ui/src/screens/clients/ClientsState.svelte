<script lang="ts">
  import type { ClientsOrder, ClientsView, ClientView } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Facts from "../../components/Facts.svelte";
  import Notice from "../../components/Notice.svelte";
  import Steps from "../../components/Steps.svelte";
  import { grouped, howLong } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { CLIENTS_STEPS, isOnTheWay } from "../../model/clients";
  import { Query } from "../../model/query.svelte";
  import ChangeDialog from "./ChangeDialog.svelte";
  import ClientLog from "./ClientLog.svelte";
  import SwitchDialog from "./SwitchDialog.svelte";

  /** Clients that Hearth runs, with everything that the owner can do to them. */
  let { clients }: { clients: ClientsView } = $props();
  const { backend, node, toasts } = useApp();
  const change = new Query(backend, "change_clients");
  /** Open dialog. */
  let open = $state.raw<{ order: ClientsOrder; title: string } | { log: ClientView } | { replaced: ClientView } | null>(
    null,
  );

  const { stage, percent, left_ms: leftMs, free_gib: free, full_in_days: days } = $derived(clients);
  const disabled = $derived(stage === "removing" || change.busy);
  const disk = $derived.by(() => {
    if (free === null) return "–";
    const words = { free: grouped(free) };
    return days === null ? t("ownClients.free", words) : count("ownClients.freeFor", days, words);
  });

  function stateOf({ running, peers }: ClientView): string {
    if (node.stale) return t("health.unknownNow");
    if (!running) return t("ownClients.notRunning");
    return peers === null ? t("ownClients.running") : count("ownClients.peers", peers);
  }
  function confirm(order: ClientsOrder, title: string): void {
    open = { order, title };
  }
  function close(): void {
    open = null;
  }
  function start(): void {
    void change.ask({ order: { kind: "start" }, confirmed: true });
  }
  async function lookForUpdates(): Promise<void> {
    await change.ask({ order: { kind: "update", now: false }, confirmed: true });
    if (change.error === null) toasts.show(change.latest?.clients?.updates[0] ?? t("ownClients.upToDate"));
  }
</script>

<Card>
  <div class="stack">
    <p class="lead" role="status">{node.stale ? t("state.notConnected") : clients.sentence}</p>
    {#each clients.problems as { topic, severity, reason }, index (index)}
      <Notice tone={severity === "critical" ? "error" : "warning"} announced={false}>
        <div class="stack gap-2">
          <p>{reason}</p>
          {#if topic === "program" && stage === "download"}<div>
              <Button small {disabled} onclick={start}>{t("error.retry")}</Button>
            </div>{/if}
        </div>
      </Notice>
    {/each}
    {#if isOnTheWay(clients)}
      <div>
        <Steps
          label={t("ownClients.steps")}
          steps={CLIENTS_STEPS.map((step) => ({ name: t(`ownClients.step.${step}`) }))}
          at={CLIENTS_STEPS.findIndex((step) => step === stage)}
        />
        {#if percent !== null}
          <div class="row">
            <progress aria-label={t("ownClients.progress")} max="100" value={percent}></progress>
            <p>
              {t("ownClients.percent", { percent })}
              {leftMs === null ? "" : t("ownClients.left", { long: howLong(leftMs) })}
            </p>
          </div>
        {/if}
      </div>
      <p class="muted">{node.hasClusters ? t("ownClients.mayClose") : t("ownClients.meanwhile")}</p>
    {/if}
    {#each clients.updates as sentence, index (index)}<p>{sentence}</p>{/each}
    <ErrorCard error={change.error} />
    <div class="buttons gap-2">
      {#if stage === "stopped"}
        <Button small kind="first" {disabled} onclick={start}>{t("ownClients.start")}</Button>
      {:else}
        <Button
          small
          {disabled}
          onclick={() => {
            confirm({ kind: "stop" }, t("ownClients.stopTitle"));
          }}
        >
          {t("ownClients.stop")}
        </Button>
      {/if}
      <Button small {disabled} onclick={() => void lookForUpdates()}>{t("ownClients.lookForUpdates")}</Button>
      {#if clients.updates.length > 0}
        <Button
          small
          {disabled}
          onclick={() => {
            confirm({ kind: "update", now: true }, t("ownClients.updateTitle"));
          }}
        >
          {t("ownClients.update")}
        </Button>
      {/if}
      <Button
        small
        {disabled}
        onclick={() => {
          confirm({ kind: "remove" }, t("ownClients.removeTitle"));
        }}
      >
        {t("ownClients.remove")}
      </Button>
    </div>
  </div>
</Card>
<div class="columns">
  {#each clients.clients as client (client.layer)}
    {@const { name, layer, version } = client}
    <Card title={`${name} ${version ?? t("ownClients.ownDownload")}`}>
      <div class="stack">
        <Facts narrow facts={[{ term: t(`ownClients.layer.${layer}`), value: stateOf(client) }]} />
        <div class="buttons gap-2">
          <Button small onclick={() => (open = { log: client })}>{t("logs.title")}</Button>
          <Button small {disabled} onclick={() => (open = { replaced: client })}>{t("ownClients.switch")}</Button>
          <Button
            small
            {disabled}
            onclick={() => {
              confirm({ kind: "resync", layer }, t("ownClients.resyncTitle", { name }));
            }}
          >
            {t("ownClients.resync")}
          </Button>
        </div>
      </div>
    </Card>
  {/each}
</div>
<Card>
  <div class="stack">
    <Facts
      facts={[
        { term: t("beaconGuide.disk"), value: disk },
        { term: t("keys.folder"), value: clients.folder },
        { term: t("plan.network"), value: clients.network },
      ]}
    />
    {#if !clients.confined}<p class="small muted">{t("ownClients.unconfined")}</p>{/if}
  </div>
</Card>

{#if open !== null}
  {#if "log" in open}
    <ClientLog client={open.log} onclose={close} />
  {:else if "replaced" in open}
    <SwitchDialog client={open.replaced} network={clients.network} onclose={close} />
  {:else}
    <ChangeDialog title={open.title} order={open.order} onclose={close} />
  {/if}
{/if}

<style>
  progress {
    flex: 0 1 20rem;
    min-width: 0;
    accent-color: var(--accent);
  }
</style>
