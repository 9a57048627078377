<script lang="ts">
  import { tick } from "svelte";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { focusTitle } from "../../lib/focus";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { CLIENTS_TAB, clientsOf } from "../../model/clients";
  import { Query } from "../../model/query.svelte";
  import { followSettings } from "../../model/settings.svelte";
  import Offer from "../clients/Offer.svelte";
  import BeaconChoice from "../node/BeaconChoice.svelte";
  import StackHelp from "../node/StackHelp.svelte";
  import ClientsProgress from "./ClientsProgress.svelte";
  import Continue from "./Continue.svelte";
  import Later from "./Later.svelte";
  import { screenAfter } from "./path";
  import Question from "./Question.svelte";

  /** The default is a beacon node of the plan's network on this computer, or else clients that Hearth installs. */
  const app = useApp();
  const { node, newCluster } = app;
  const search = new Query(app.backend, "find_beacons");
  const settings = followSettings(app);
  let way = $state<"default" | "install" | "own">("default");
  let choice = $state<{ saveTyped(): Promise<boolean> }>();
  let content = $state<HTMLElement>();

  const clients = $derived(clientsOf(node.view));
  const hasBeacon = $derived((node.view?.beacons.length ?? 0) > 0);
  const network = $derived(
    app.committee.unfinished?.terms.network ?? newCluster.network ?? node.view?.network?.name ?? null,
  );
  const found = $derived(
    search.latest?.found.find(
      (one) => (one.state === "ready" || one.state === "syncing") && (network === null || one.network === network),
    ),
  );
  const isSearching = $derived(search.answer.kind === "idle" || search.busy || newCluster.forming === undefined);
  $effect(() => {
    if (!node.stale && !hasBeacon && clients === null && search.answer.kind === "idle") void search.ask({ urls: [] });
  });

  function finish(): void {
    app.router.go(screenAfter("clients", app));
  }

  async function use(url: string, execution?: string): Promise<void> {
    if (!(await settings.load())) return;
    const others = settings.reply?.settings.beacon_nodes.filter((one) => one !== url) ?? [];
    if (await settings.useClients([url, ...others], execution)) finish();
  }

  async function saveOwn(): Promise<void> {
    if (await choice?.saveTyped()) {
      finish();
      return;
    }
    // The reason may be far above this button.
    await tick();
    content?.querySelector("[role=alert]")?.scrollIntoView({ block: "center" });
  }

  function searchAgain(): void {
    void search.ask({ urls: [] });
    focusTitle();
  }

  function choose(chosen: typeof way): void {
    way = chosen;
    focusTitle();
  }
</script>

<Question title={t("setup.clients")} sentence={way === "install" ? undefined : t("setup.clientsText")}>
  <div class="stack gap-4" bind:this={content}>
    {#if clients !== null}
      <Card>
        <div class="stack">
          <p class="lead" role="status">{clients.sentence}</p>
          <ClientsProgress />
          <p><a href={href(CLIENTS_TAB)}>{t("ownClients.open")}</a></p>
        </div>
      </Card>
      <div><Continue step="clients" /></div>
    {:else if way === "own" || (hasBeacon && way === "default")}
      <BeaconChoice
        bind:this={choice}
        onsetup={() => {
          choose("install");
        }}
      />
      <div class="buttons sticks">
        <Button kind="first" onclick={() => void saveOwn()}>{t("setup.next")}</Button>
        {#if hasBeacon}<Button
            kind="quiet"
            onclick={() => {
              choose("install");
            }}
          >
            {t("setup.offer")}
          </Button>{/if}
        <Later step="clients" />
      </div>
    {:else if isSearching && way === "default"}
      <Skeleton />
    {:else if found !== undefined && way === "default"}
      {@const { url, version } = found}
      {@const execution = settings.executionOffer(found)}
      <Card>
        <p class="lead">{t("beaconChoice.found", { name: version?.split("/")[0] ?? url })}</p>
        <p class="muted">{found.network} · {url}</p>
        {#if execution}<p class="muted">{t("beaconChoice.execution", { url: execution })}</p>{/if}
      </Card>
      <ErrorCard error={settings.error} />
      <div class="buttons">
        <Button kind="first" disabled={settings.busy} onclick={() => void use(url, execution)}>
          {t(execution ? "beaconChoice.useBoth" : "beaconChoice.use")}
        </Button>
        {@render otherWays()}
      </div>
    {:else if way === "default"}
      <!-- An offer asks the makers' servers, so it needs a click. -->
      <p class="muted">{t("setup.offerText")}</p>
      <div class="buttons">
        <Button
          kind="first"
          onclick={() => {
            choose("install");
          }}
        >
          {t("setup.offer")}
        </Button>
        {@render otherWays()}
      </div>
      <StackHelp>
        <div class="buttons">
          <Button onclick={searchAgain}>{t("stacks.searchAgain")}</Button>
          <Button
            kind="quiet"
            onclick={() => {
              choose("own");
            }}
          >
            {t("stacks.moreOptions")}
          </Button>
        </div>
      </StackHelp>
    {:else}
      {#key network}<Offer planned={network} oninstalled={finish}>{@render otherWays()}</Offer>{/key}
    {/if}
  </div>
</Question>

{#snippet otherWays()}
  <Button
    kind="quiet"
    onclick={() => {
      choose("own");
    }}
  >
    {t("setup.ownBeacon")}
  </Button>
  <Later step="clients" />
{/snippet}
