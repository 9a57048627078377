<script lang="ts">
  import type { ClientsOrder, ClientsView, ClientView } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Facts, { type Fact } from "../../components/Facts.svelte";
  import Notice from "../../components/Notice.svelte";
  import Steps from "../../components/Steps.svelte";
  import { grouped, howLong } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { CLIENTS_STEPS, isOnTheWay } from "../../model/clients";
  import { partWord } from "../../model/diversity";
  import { Query } from "../../model/query.svelte";
  import ChangeDialog from "./ChangeDialog.svelte";
  import ClientLog from "./ClientLog.svelte";
  import Decisions from "./Decisions.svelte";
  import OptionsDialog from "./OptionsDialog.svelte";
  import SwitchDialog from "./SwitchDialog.svelte";

  /**
   * Shows the status of the execution and consensus clients that Hearth manages, with buttons to start, stop, update,
   * switch and remove them. A `ClientsOrder` is a request to the node for one of those changes.
   */
  let { clients }: { clients: ClientsView } = $props();

  const { backend, node, toasts } = useApp();
  const changeQuery = new Query(backend, "change_clients");

  /** The dialog that's open, if any: the confirmation of an order, or a client's log, replacement or options. */
  let dialog = $state.raw<
    | { order: ClientsOrder; title: string }
    | { log: ClientView }
    | { replaced: ClientView }
    | { options: ClientView }
    | null
  >(null);

  const { stage, percent, left_ms: leftMs, free_gib: freeGib, full_in_days: daysUntilFull } = $derived(clients);
  const disabled = $derived(stage === "removing" || changeQuery.busy);

  /** Problems with the severity `info` announce a new version, which is shown separately. */
  const problems = $derived(clients.problems.filter(({ severity }) => severity !== "info"));

  /** Whether the node suggests a fix for a client's start. That fix then gets the primary button instead of Start. */
  const hasRemedy = $derived(clients.clients.some(({ remedy }) => remedy));
  const diskText = $derived.by(() => {
    if (freeGib === null) return "–";
    const words = { free: grouped(freeGib) };
    return daysUntilFull === null ? t("ownClients.free", words) : count("ownClients.freeFor", daysUntilFull, words);
  });

  function describeState({ running, peers }: ClientView): string {
    if (node.stale) return t("health.unknownNow");
    if (!running) return t("ownClients.notRunning");
    return peers === null ? t("ownClients.running") : count("ownClients.peers", peers);
  }

  /** Lists the command-line options that the user has changed. */
  function changedOptions(client: ClientView): Fact[] {
    const { added_options: added, replaced_options: replaced = [], dropped_options: dropped } = client;
    return [
      { term: t("ownClients.added"), value: added.filter((name) => !replaced.includes(name)).join(" ") },
      { term: t("ownClients.replaced"), value: replaced.join(" ") },
      { term: t("ownClients.dropped"), value: dropped.join(" ") },
    ].filter(({ value }) => value !== "");
  }

  /** Applies an order without a confirmation dialog. If `files` is given, the node installs no other files. */
  function apply(order: ClientsOrder, files?: string[]): void {
    void changeQuery.ask({ order, confirmed: true, ...(files && { files }) });
  }

  function openConfirmation(order: ClientsOrder, title: string): void {
    dialog = { order, title };
  }

  function closeDialog(): void {
    dialog = null;
  }

  function start(): void {
    apply({ kind: "start" });
  }

  async function lookForUpdates(): Promise<void> {
    await changeQuery.ask({ order: { kind: "update", now: false }, confirmed: true });
    const found = changeQuery.latest?.clients;
    // A version that's waiting for approval appears on the page. Any other result needs a toast.
    const awaitsApproval = found?.clients.some(({ update }) => update) === true;
    if (changeQuery.error === null && !awaitsApproval) toasts.show(found?.updates[0] ?? t("ownClients.upToDate"));
  }
</script>

<Card>
  <div class="stack">
    <p class="lead" role="status">{node.stale ? t("state.notConnected") : clients.sentence}</p>
    {#each problems as { topic, severity, reason }, index (index)}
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
    {#each clients.clients as client (client.layer)}
      <Decisions {client} {disabled} onconfirm={openConfirmation} onapply={apply} />
    {/each}
    <ErrorCard error={changeQuery.error} />
    <div class="buttons gap-2">
      {#if stage === "stopped"}
        <Button small kind={hasRemedy ? "plain" : "first"} {disabled} onclick={start}>{t("ownClients.start")}</Button>
      {:else}
        <Button
          small
          {disabled}
          onclick={() => {
            openConfirmation({ kind: "stop" }, t("ownClients.stopTitle"));
          }}
        >
          {t("ownClients.stop")}
        </Button>
      {/if}
      <Button small {disabled} onclick={() => void lookForUpdates()}>{t("ownClients.lookForUpdates")}</Button>
      <Button
        small
        {disabled}
        onclick={() => {
          openConfirmation({ kind: "update", now: true }, t("ownClients.updateTitle"));
        }}
      >
        {t("ownClients.update")}
      </Button>
      <Button
        small
        {disabled}
        onclick={() => {
          openConfirmation({ kind: "remove" }, t("ownClients.removeTitle"));
        }}
      >
        {t("ownClients.remove")}
      </Button>
    </div>
  </div>
</Card>
<div class="columns gap-5">
  {#each clients.clients as client (client.layer)}
    {const { name, layer, version } = $derived(client)}
    <Card quiet title={`${name} ${version ?? t("ownClients.ownDownload")}`}>
      <div class="stack">
        <Facts
          facts={[{ term: partWord(`${layer}_client`), value: describeState(client) }, ...changedOptions(client)]}
        />
        <div class="buttons gap-2">
          <Button small onclick={() => (dialog = { log: client })}>{t("logs.title")}</Button>
          <Button small {disabled} onclick={() => (dialog = { replaced: client })}>{t("ownClients.switch")}</Button>
          <Button small {disabled} onclick={() => (dialog = { options: client })}>{t("ownClients.options")}</Button>
          <Button
            small
            {disabled}
            onclick={() => {
              openConfirmation({ kind: "resync", layer }, t("ownClients.resyncTitle", { name }));
            }}
          >
            {t("ownClients.resync")}
          </Button>
        </div>
      </div>
    </Card>
  {/each}
</div>
<Card quiet>
  <div class="stack">
    <Facts
      facts={[
        { term: t("beaconGuide.disk"), value: diskText },
        { term: t("keys.folder"), value: clients.folder },
        { term: t("plan.network"), value: clients.network },
      ]}
    />
    {#if !clients.confined}<p class="small muted">{t("ownClients.unconfined")}</p>{/if}
  </div>
</Card>

{#if dialog !== null}
  {#if "log" in dialog}
    <ClientLog client={dialog.log} onclose={closeDialog} />
  {:else if "options" in dialog}
    <OptionsDialog client={dialog.options} onclose={closeDialog} />
  {:else if "replaced" in dialog}
    <SwitchDialog client={dialog.replaced} network={clients.network} onclose={closeDialog} />
  {:else}
    <ChangeDialog title={dialog.title} order={dialog.order} onclose={closeDialog} />
  {/if}
{/if}

<style>
  progress {
    flex: 0 1 20rem;
    min-width: 0;
    accent-color: var(--accent);
  }
</style>
