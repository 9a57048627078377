<script lang="ts">
  import { tick, type Snippet } from "svelte";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { focusTitle } from "../../lib/focus";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { CLIENTS_TAB, clientsOf, mayBeOnNetwork } from "../../model/clients";
  import { Query } from "../../model/query.svelte";
  import { followSettings } from "../../model/settings.svelte";
  import Offer from "../clients/Offer.svelte";
  import BeaconChoice from "../node/BeaconChoice.svelte";
  import StackHelp from "../node/StackHelp.svelte";
  import ClientsProgress from "./ClientsProgress.svelte";
  import Later from "./Later.svelte";
  import { screenAfter } from "./path";
  import Question from "./Question.svelte";

  type Props = {
    sentence?: string;
    /** Replaces going to the setup's next step. */
    onfinish?: () => void;
    /** Replaces the button that skips this step. */
    leave?: Snippet;
  };

  /**
   * The setup step that gets the node its Ethereum clients. It first searches this computer for a beacon node on the
   * cluster's network. If there isn't one, it offers to install clients.
   */
  let { sentence = t("setup.clientsText"), onfinish, leave = later }: Props = $props();
  const app = useApp();
  const { node, newCluster } = app;
  const search = new Query(app.backend, "find_beacons");
  const settings = followSettings(app);
  /** What the user chose: nothing yet, to have Hearth install clients, or to use their own beacon node. */
  let way = $state<"default" | "install" | "own">("default");
  let beaconChoice = $state<{ saveTyped(): Promise<boolean> }>();
  let content = $state<HTMLElement>();

  /** The Ethereum clients that Hearth itself runs, if any. */
  const clients = $derived(clientsOf(node.view));
  const hasBeacon = $derived((node.view?.beacons.length ?? 0) > 0);
  const network = $derived(
    app.committee.unfinished?.terms.network ?? newCluster.network ?? node.view?.network?.name ?? null,
  );
  const foundBeacon = $derived(
    search.latest?.found.find(
      (beacon) => (beacon.state === "ready" || beacon.state === "syncing") && mayBeOnNetwork(beacon.network, network),
    ),
  );
  /** `forming` is `undefined` until the node has reported the planned cluster, which determines `network`. */
  const isSearching = $derived(search.answer.kind === "idle" || search.busy || newCluster.forming === undefined);
  // Search once, if the node has no clients yet. An empty `urls` searches the usual places.
  $effect(() => {
    const needsClients = !node.stale && !hasBeacon && clients === null;
    if (needsClients && search.answer.kind === "idle") void search.ask({ urls: [] });
  });

  function finish(): void {
    if (onfinish === undefined) app.router.go(screenAfter("clients", app));
    else onfinish();
  }

  /** Makes this the preferred beacon node, and goes to the next step. */
  async function useBeacon(url: string, execution?: string): Promise<void> {
    if (!(await settings.load())) return;
    const others = settings.reply?.settings.beacon_nodes.filter((beacon) => beacon !== url) ?? [];
    if (await settings.useClients([url, ...others], execution)) finish();
  }

  async function saveTypedBeacon(): Promise<void> {
    if (await beaconChoice?.saveTyped()) {
      finish();
      return;
    }
    // Scroll to the error, which may be far above the button.
    await tick();
    content?.querySelector("[role=alert]")?.scrollIntoView({ block: "center" });
  }

  function searchAgain(): void {
    void search.ask({ urls: [] });
    focusTitle();
  }

  function chooseWay(chosen: typeof way): void {
    way = chosen;
    focusTitle();
  }
</script>

<Question title={t("setup.clients")} sentence={way === "install" ? undefined : sentence}>
  <div class="stack gap-4" bind:this={content}>
    {#if clients !== null}
      <Card>
        <div class="stack">
          <p class="lead" role="status">{clients.sentence}</p>
          <ClientsProgress />
          <p><a href={href(CLIENTS_TAB)}>{t("ownClients.open")}</a></p>
        </div>
      </Card>
      <div class="buttons">
        <Button kind="first" onclick={finish}>{t("forming.goThere")}</Button>
        {#if leave !== later}{@render leave()}{/if}
      </div>
    {:else if way === "own" || (hasBeacon && way === "default")}
      <BeaconChoice
        bind:this={beaconChoice}
        onsetup={() => {
          chooseWay("install");
        }}
      />
      <div class="buttons sticks">
        <Button kind="first" onclick={() => void saveTypedBeacon()}>{t("setup.next")}</Button>
        {#if hasBeacon}<Button
            kind="quiet"
            onclick={() => {
              chooseWay("install");
            }}
          >
            {t("setup.offer")}
          </Button>{/if}
        {@render leave()}
      </div>
    {:else if isSearching && way === "default"}
      <Skeleton />
    {:else if foundBeacon !== undefined && way === "default"}
      {const { url, version } = $derived(foundBeacon)}
      {const execution = $derived(settings.executionOffer(foundBeacon))}
      <Card>
        <p class="lead">{t("beaconChoice.found", { name: version?.split("/")[0] ?? url })}</p>
        <p class="muted">{foundBeacon.network === null ? url : `${foundBeacon.network} · ${url}`}</p>
        {#if execution}<p class="muted">{t("beaconChoice.execution", { url: execution })}</p>{/if}
      </Card>
      <ErrorCard error={settings.error} />
      <div class="buttons">
        <Button kind="first" disabled={settings.busy} onclick={() => void useBeacon(url, execution)}>
          {t(execution ? "beaconChoice.useBoth" : "beaconChoice.use")}
        </Button>
        {@render otherWays()}
      </div>
    {:else if way === "default"}
      <!-- Preparing the offer contacts the client teams' servers, so it waits for a click. -->
      <p class="muted">{t("setup.offerText")}</p>
      <div class="buttons">
        <Button
          kind="first"
          onclick={() => {
            chooseWay("install");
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
              chooseWay("own");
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

{#snippet later()}<Later step="clients" />{/snippet}

{#snippet otherWays()}
  <Button
    kind="quiet"
    onclick={() => {
      chooseWay("own");
    }}
  >
    {t("setup.ownBeacon")}
  </Button>
  {@render leave()}
{/snippet}
