<script lang="ts">
  import type { ClientLayer, ClientsOptions } from "$api";
  import type { Snippet } from "svelte";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Confirmation from "../../components/Confirmation.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Facts from "../../components/Facts.svelte";
  import Notice from "../../components/Notice.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import TextField from "../../components/TextField.svelte";
  import WebLink from "../../components/WebLink.svelte";
  import { focusTitle } from "../../lib/focus";
  import { grouped, howLong, names } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { filledIn } from "../../model/clients";
  import { partWord } from "../../model/diversity";
  import { Query } from "../../model/query.svelte";
  import Choice from "./Choice.svelte";
  import Release from "./Release.svelte";

  /**
   * Shows the execution and consensus client that the node suggests installing (the offer), and lets the user adjust
   * and install them. An offer can have `obstacles`, which prevent the installation, and `doubts`, which are warnings
   * that the user can override.
   */
  let {
    planned = null,
    oninstalled,
    children,
  }: {
    /** The network of the planned cluster that needs the clients. */
    planned?: string | null;
    oninstalled?: () => void;
    /** Buttons for alternatives to the installation. */
    children?: Snippet;
  } = $props();

  const HOUR_MS = 3_600_000;
  const { backend } = useApp();
  const suggestion = new Query(backend, "suggest_clients");
  const installation = new Query(backend, "change_clients");
  const id = $props.id();
  let network = $state<string | null>(null);
  let folder = $state("");
  let isForSsv = $state(false);
  const chosenClients = $state<Partial<Record<ClientLayer, string>>>({});

  /** Paths of binaries that the user has downloaded. `runtime` is a program that a client runs on, such as Java. */
  const paths = $state({ execution: "", consensus: "", runtime: "" });

  /** The `doubts` that the user has accepted. If the doubts change, the user has to accept them again. */
  let acceptedDoubts = $state("");

  const offer = $derived(suggestion.latest);
  const doubts = $derived(offer?.doubts.join() ?? "");

  /** The clients that the user downloads, rather than Hearth. */
  const userDownloads = $derived(offer?.clients.filter(({ version }) => version === null) ?? []);
  const runtime = $derived(userDownloads.find((client) => client.runtime)?.runtime);

  /** Why the Install button is disabled, or `null` if nothing is missing. */
  const missing = $derived.by(() => {
    if (suggestion.error !== null || (offer?.obstacles.length ?? 0) > 0) return t("ownClients.blocked");
    return doubts === "" || acceptedDoubts === doubts ? null : t("form.needsConfirmation");
  });

  // Stay busy after a successful installation, because the status update with the new clients can arrive later.
  const busy = $derived(suggestion.busy || installation.busy || installation.answer.kind === "done");

  /** The options that the latest offer was requested with. */
  let requestedOptions: ClientsOptions;

  function requestOffer(): void {
    requestedOptions = {
      network: network ?? planned,
      folder: filledIn([folder])[0] ?? null,
      clients: Object.values(chosenClients),
      programs: filledIn(Object.values(paths)),
      seat: null,
      ...(isForSsv && { for_ssv: true }),
    };
    void suggestion.ask(requestedOptions);
  }

  requestOffer();

  function chooseClient(layer: ClientLayer, name: string): void {
    chosenClients[layer] = name;
    paths[layer] = "";

    const otherClientNeedsRuntime = userDownloads.some((other) => other.layer !== layer && other.runtime);
    if (!otherClientNeedsRuntime) paths.runtime = "";
    requestOffer();
  }

  /**
   * Requests an offer with the entered paths. Both offered clients stay selected, because the user may have downloaded
   * the other client as well.
   */
  function usePaths(): void {
    for (const { layer, name } of offer?.clients ?? []) chosenClients[layer] ??= name;
    requestOffer();
  }

  async function install(): Promise<void> {
    if (offer === null) return;

    // Install exactly the network, clients and files that are on the screen.
    const shownOptions = {
      ...requestedOptions,
      network: offer.network,
      clients: offer.clients.map(({ name }) => name),
    };
    await installation.ask({
      order: { kind: "install", options: shownOptions, anyway: doubts !== "" },
      confirmed: true,
      ...(offer.files && { files: offer.files }),
    });

    if (installation.error !== null) requestOffer();
    else if (oninstalled) oninstalled();
    else focusTitle();
  }
</script>

{#if offer === null}
  <ErrorCard error={suggestion.error} onretry={requestOffer} />
  {#if suggestion.error === null}<Skeleton />{/if}
  {#if children}<div class="buttons">{@render children()}</div>{/if}
{:else}
  <Card>
    <div class="stack">
      <div role="status">
        <p class="lead">
          {t("ownClients.pair", { names: names(offer.clients.map(({ name }) => name)), network: offer.network })}
        </p>
        <p>{offer.reason}</p>
      </div>
      {#if offer.obstacles.length > 0}
        <Notice tone="error">
          <div class="stack gap-2">
            {#each offer.obstacles as obstacle, index (index)}<p>{obstacle}</p>{/each}
            <div><Button small disabled={busy} onclick={requestOffer}>{t("ownClients.checkAgain")}</Button></div>
          </div>
        </Notice>
      {/if}
      {#if userDownloads.length > 0}
        <div class="columns">
          {#each userDownloads as { layer, name } (layer)}
            <TextField
              label={t("ownClients.program", { name })}
              mono
              choose={{ what: "file" }}
              onchange={usePaths}
              bind:value={paths[layer]}
            />
          {/each}
          {#if runtime}
            <TextField
              label={t("ownClients.program", { name: runtime })}
              mono
              choose={{ what: "file" }}
              onchange={usePaths}
              bind:value={paths.runtime}
            />
          {/if}
        </div>
      {/if}
      <div class="columns">
        {#each offer.clients as { layer, name, version, license, release } (layer)}
          <div>
            <strong>{name} {version}</strong>
            <span class="small muted">
              {t("ownClients.licensed", { name: partWord(`${layer}_client`), license })}
            </span>
            {#if release}<Release {name} {release} />{/if}
          </div>
        {/each}
      </div>
      <Facts
        facts={[
          {
            term: t("ownClients.space"),
            value: t("ownClients.spaceOf", { needed: grouped(offer.needed_gib), free: grouped(offer.free_gib) }),
          },
          ...(offer.download_mib > 0
            ? [{ term: t("ownClients.step.download"), value: `${grouped(offer.download_mib)} MiB` }]
            : []),
          { term: t("ownClients.time"), value: t("ownClients.about", { long: howLong(offer.hours * HOUR_MS) }) },
          { term: t("keys.folder"), value: offer.folder },
        ]}
      />
      <ul class="small muted">
        {#each offer.notes as note, index (index)}<li>{note}</li>{/each}
      </ul>
      <Disclosure title={t("ownClients.change")}>
        <div class="row choices">
          <Choice
            label={t("plan.network")}
            names={offer.networks}
            value={network ?? offer.network}
            onchange={(name) => {
              network = name;
              requestOffer();
            }}
          />
          {#each offer.clients as { layer, name, alternatives } (layer)}
            <Choice
              label={partWord(`${layer}_client`)}
              names={[name, ...alternatives].sort()}
              value={chosenClients[layer] ?? name}
              onchange={(other) => {
                chooseClient(layer, other);
              }}
            />
          {/each}
        </div>
        <TextField
          label={t("keys.folder")}
          hint={t("ownClients.folderHint")}
          mono
          choose={{ what: "folder" }}
          onchange={requestOffer}
          bind:value={folder}
        />
        <Confirmation
          text={t("ownClients.forSsv")}
          bind:checked={
            () => isForSsv,
            (checked) => {
              isForSsv = checked;
              requestOffer();
            }
          }
        />
      </Disclosure>
      <div class="stack gap-2 sticks">
        {#if offer.warning !== undefined}<Notice tone="warning"><p>{offer.warning}</p></Notice>{/if}
        {#if doubts !== ""}
          <Notice tone="warning">
            {#each offer.doubts as doubt, index (index)}<p>{doubt}</p>{/each}
          </Notice>
          <Confirmation
            text={t("ownClients.anyway")}
            bind:checked={() => acceptedDoubts === doubts, (checked) => (acceptedDoubts = checked ? doubts : "")}
          />
        {/if}
        <ErrorCard error={suggestion.error} onretry={requestOffer} />
        <ErrorCard error={installation.error} />
        <div class="row">
          <Button kind="first" disabled={busy || missing !== null} describedby={id} onclick={() => void install()}>
            {t("ownClients.install")}
          </Button>
          {@render children?.()}
          <div {id} class="small">
            {#if missing !== null}<p class="muted">{missing}</p>{/if}
            {#each offer.clients as { name, terms } (name)}
              {#if terms !== null}<WebLink url={terms} label={t("ownClients.terms", { name })} />{/if}
            {/each}
          </div>
        </div>
      </div>
    </div>
  </Card>
{/if}

<style>
  .choices {
    column-gap: var(--space-5);
  }
</style>
