<script lang="ts">
  import type { ClusterView } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Moment from "../../components/Moment.svelte";
  import Ring from "../../components/ring/Ring.svelte";
  import TitleRegion from "../../components/TitleRegion.svelte";
  import { focusScreen } from "../../lib/focus";
  import { when } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { has } from "../../model/features";
  import { setupOf } from "../../model/setup";
  import RealClusterOffer from "../../shell/practice/RealClusterOffer.svelte";
  import { isExiting } from "../exit/exit";
  import RealMoney from "../RealMoney.svelte";
  import StepList from "../setup/StepList.svelte";
  import MyMoney from "../shared/MyMoney.svelte";
  import { operatorOf } from "../ssv/choice";
  import Banner from "./Banner.svelte";
  import Figures from "./Figures.svelte";
  import { milestoneOf } from "./milestone";
  import { clusterSeating } from "./seating";

  /**
   * A cluster's home screen. Below the status banner, it shows the operators as a ring, next to one panel. That panel
   * is the first of these that applies: the user's money in a shared stake, the finished deposit, the remaining setup
   * steps, a milestone such as the first block, or the usual earnings and duties.
   */
  let { cluster }: { cluster: ClusterView } = $props();

  const { node, storage, waitingForDuty, demo, committee, validators } = useApp();
  const { id, earnings } = $derived(cluster);
  const network = $derived(node.view?.network ?? null);
  const setup = $derived(setupOf(node.view));
  const remainingSteps = $derived(setup?.steps.filter(({ state }) => state !== "done"));

  /** Whether the validators are still waiting to be deposited or activated. */
  const isQueued = $derived(has(cluster, "deposits") && cluster.stage === "queued");

  // Remember that the app saw this cluster before its first duty, so that it can celebrate that duty later.
  $effect(() => {
    if (isQueued) waitingForDuty.add(id);
  });

  const seating = $derived.by(() => {
    const ring = clusterSeating(cluster, node.stale, committee.state?.seats);
    const link = (operator: number): string => href({ name: "operators", cluster: id, operator });
    return { ...ring, seats: ring.seats.map((seat) => ({ ...seat, link: link(seat.number) })) };
  });

  /** A sentence about exits, which the banner shows even if there are tasks. */
  const notice = $derived.by(() => {
    if (cluster.stage === "exited") return Number(earnings.balance) > 0 ? t("exit.payout") : undefined;
    // All validators have an exit on the chain and no attestations left, but sync committee duties are possible.
    if (typeof cluster.needed_until_ms === "number" && cluster.leaving === null)
      return t("exit.syncCommittee", { until: when(cluster.needed_until_ms, node.minuteMs) });

    const exitingCount = validators.all.filter((one) => one.cluster === id && isExiting(one)).length;
    return exitingCount > 0 ? count("exit.onHome", exitingCount) : undefined;
  });

  const milestone = $derived(
    network === null || demo || cluster.for_customers
      ? null
      : milestoneOf(cluster, { coin: network.coin, nowMs: node.minuteMs, hasWaited: waitingForDuty.has(id) }),
  );

  // These apply to a shared stake, which the operators fund together through a Safe. In its first step, "trial", the
  // members are still verifying their wallets.
  const hasShortfallAlert = $derived((cluster.shared?.shortfall?.alert ?? null) !== null);
  const showsOnlyMoney = $derived(
    hasShortfallAlert || (cluster.stage !== "active" && cluster.shared?.step !== "trial"),
  );

  const dismissedKey = $derived(`hearth.milestone.${id}`);
  let dismissedMilestone = $derived(storage.getItem(dismissedKey));

  function dismissMilestone(kind: string): void {
    storage.setItem(dismissedKey, kind);
    dismissedMilestone = kind;
    focusScreen();
  }
</script>

<TitleRegion title={cluster.name}>
  {#snippet children(id)}<h1 class="aside" {id} tabindex="-1">{cluster.name}</h1>{/snippet}
</TitleRegion>
<Banner fills cluster={id} {notice}>
  <div class="columns">
    <Card><div class="operators"><div><Ring {seating} /></div></div></Card>
    {#if cluster.shared !== undefined && showsOnlyMoney}
      <MyMoney cluster={id} shared={cluster.shared} />
    {:else if isQueued && cluster.deposit.step.kind === "complete" && remainingSteps?.length === 1 && remainingSteps[0]?.kind === "first_duty"}
      <Moment level={2} title={t("deposit.made")} sentence={t("firstDuty.byItself")} />
    {:else if setup?.cluster === id && (isQueued || setup.guided)}
      <Card title={t("steps.label")}><StepList {setup} onlyDue /></Card>
    {:else if milestone !== null && milestone.kind !== dismissedMilestone}
      {const { kind, ...words } = $derived(milestone)}
      <Moment level={2} {...words}>
        {#if kind === "payout"}
          <a href={href({ name: "earnings", cluster: id })}>{t("milestone.earnings")}</a>
        {:else}
          <Button
            onclick={() => {
              dismissMilestone(kind);
            }}
          >
            {t("milestone.dismiss")}
          </Button>
        {/if}
        {#if kind !== "block"}<RealClusterOffer />{/if}
      </Moment>
    {:else}
      <Figures {cluster} />
    {/if}
  </div>
  {#if network !== null}<RealMoney test={network.test} />{/if}
  {#if cluster.ignores_builder_urls}<p>{t("cluster.ignoresBuilders")}</p>{/if}
  {#if operatorOf(node.view) !== null}<p><a href={href({ name: "ssv-operator" })}>{t("ssvSeat.own")}</a></p>{/if}
</Banner>

<style>
  .columns {
    flex: 1;
    align-items: stretch;
  }
  @media (min-width: 1300px) {
    .columns {
      grid-template-columns: minmax(0, 2fr) minmax(0, 3fr);
    }
  }
  /* The ring takes the height that the banner leaves. */
  .operators {
    display: grid;
    place-items: center;
    height: 100%;
    min-height: 20rem;
    container-type: size;
  }
  .operators > div {
    width: min(100cqw, 100cqh - 6rem);
  }
</style>
