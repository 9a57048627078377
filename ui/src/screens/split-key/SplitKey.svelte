<script lang="ts">
  import type { ClusterView } from "$api";
  import { untrack } from "svelte";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import Words from "../forming/Words.svelte";
  import Offer from "./Offer.svelte";
  import OwnerSteps from "./OwnerSteps.svelte";
  import Splits from "./Splits.svelte";
  import { wizardOf } from "./wizard.svelte";
  import { namesOf } from "./words";

  /** Hands validators' new keys to the cluster for Izar. The owner and the other operators all use this page. */
  let { cluster }: { cluster: ClusterView } = $props();
  const { backend, clock } = useApp();
  const wizard = untrack(() => wizardOf(backend, clock, cluster.id));

  const view = $derived(cluster.splits ?? null);
  const hasSplits = $derived(view !== null && view.splits.length > 0);
  const isReady = $derived(view?.splits.every(({ signing }) => signing.is_ready) === true);
  const ownOffer = $derived(view?.offers.find(({ is_own }) => is_own));
  const otherOffers = $derived(view?.offers.filter(({ is_own }) => !is_own) ?? []);
  /** The other operators who are about to split keys. */
  const owners = $derived(
    cluster.seats
      .filter(({ me, number }) => !me && view?.keys?.started_by.includes(number))
      .map(({ number }) => number),
  );

  /** Whether the user wants to split keys although the page has something else to show. */
  let wantsToSplit = $state(false);
  const isUnderWay = $derived(wizard.inspection !== null || wizard.progress !== null || ownOffer !== undefined);
  const showsSteps = $derived(isUnderWay || wantsToSplit || (!hasSplits && owners.length + otherOffers.length === 0));

  // The offer ends the owner's steps, even if its upload is interrupted.
  const hasOffered = $derived(wizard.hasSplit || ownOffer !== undefined);
  $effect(() => {
    if (!hasOffered) return;
    wantsToSplit = false;
    wizard.reset();
  });
  // An upload may have been interrupted, for example because the app was closed.
  const ownOfferHash = $derived(ownOffer?.code.hash);
  $effect(() => {
    if (ownOfferHash !== undefined || hasSplits)
      untrack(() => void (wizard.running === null && wizard.error === null && wizard.resume()));
  });
</script>

<Head title={t("splitKey.title")} sentence={t("splitKey.sentence")} />
<div class="stack gap-4">
  {#each otherOffers as offer (offer.from)}<Offer {cluster} {offer} />{/each}

  {#if view?.keys && owners.length > 0 && !showsSteps}
    {const name = $derived(namesOf(cluster, owners))}
    <Card title={t("splitKey.code.title", { name })}>
      <div class="stack">
        {#if view.keys.code === null}
          <p role="status">{t("splitKey.code.waiting", { names: namesOf(cluster, view.keys.missing) })}</p>
        {:else}
          <p>{t("splitKey.code.operator", { name })}</p>
          <Words words={view.keys.code.words} />
          <p class="muted">{t("splitKey.code.next")}</p>
        {/if}
      </div>
    </Card>
  {/if}

  {#if showsSteps}<OwnerSteps {cluster} {wizard} offer={ownOffer} />{:else}<ErrorCard error={wizard.error} />{/if}
  {#if wizard.error !== null && wizard.running === null && hasSplits && !isReady}
    <div><Button onclick={() => void wizard.resume()}>{t("splitKey.resume")}</Button></div>
  {/if}

  {#if view !== null && hasSplits}
    <Splits {cluster} {view}>
      {#if isReady}
        <p>
          {t("splitKey.backUp")}
          <a href={href({ name: "keys", cluster: cluster.id })}>{t("splitKey.toBackup")}</a>
        </p>
      {/if}
      {#if wizard.hasSplit && ownOffer === undefined}<p><strong>{t("splitKey.storeOffline")}</strong></p>{/if}
    </Splits>
  {/if}

  {#if !showsSteps}
    <div>
      <Button onclick={() => (wantsToSplit = true)}>{t(hasSplits ? "splitKey.renew" : "splitKey.ownKeys")}</Button>
    </div>
  {/if}
  <p class="small muted">{t("splitKey.draft")}</p>
</div>
