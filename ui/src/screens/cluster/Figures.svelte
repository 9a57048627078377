<script lang="ts">
  import type { ClusterView } from "$api";
  import { MediaQuery } from "svelte/reactivity";

  import Card from "../../components/Card.svelte";
  import { count, t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { percent } from "../../model/chart";
  import { DutyHistory } from "../../model/duty-history.svelte";
  import { hasPage } from "../../model/features";
  import DutiesPlot from "../duties/DutiesPlot.svelte";
  import MyMoney from "../shared/MyMoney.svelte";
  import StakeFigure from "./StakeFigure.svelte";
  import Strip from "./Strip.svelte";

  /**
   * The figures on a cluster's home screen: its stake and fees, its success rate, and its latest duties. If the window
   * is tall enough, it also shows a chart of the duties.
   */
  let { cluster }: { cluster: ClusterView } = $props();

  const app = useApp();
  const { node } = app;
  const isTall = new MediaQuery("min-height: 960px");
  const { id, earnings, effectiveness, next_duty: nextDuty } = $derived(cluster);

  // The history is only loaded while its chart is shown.
  const history = new DutyHistory(
    app,
    () => cluster,
    "month",
    () => isTall.current,
  );
  const period = $derived(isTall.current ? history.period : "day");

  /** The success rate in tenths of a percent, or `null` if there were no duties. */
  const successRate = $derived((isTall.current ? history.done : null) ?? effectiveness[period]);
  const coin = $derived(node.view?.network?.coin);
  const fees = $derived(node.view?.node.paid_fees?.filter((paid) => paid.cluster === id) ?? []);
  const hasStake = $derived(earnings.balance !== null && hasPage(cluster, "earnings"));
</script>

<div class="figures">
  {#if cluster.shared !== undefined}
    <MyMoney cluster={id} shared={cluster.shared} />
  {:else if coin !== undefined && (hasStake || fees.length > 0)}
    <Card>
      <div class="money">
        {#if hasStake}<StakeFigure {cluster} {coin} />{/if}
        {#each fees as { account, sentence } (account)}
          <p><a href={href({ name: "fees", account })}>{sentence}</a></p>
        {/each}
      </div>
    </Card>
  {/if}
  <Card>
    {#if successRate === null}
      <p>{t("nav.duties")}</p>
    {:else}
      <p class="row figure">
        <strong>{percent(successRate)}</strong>
        {t("effect.doneIn", { period: t(`effect.${period}`) })}
      </p>
    {/if}
    <Strip {cluster} />
    <!-- No countdown while the cluster can't sign ("dark"), or for a duty that falls within a planned pause. -->
    {#if !node.stale && cluster.health.flame !== "dark" && nextDuty !== null && nextDuty.due_ms >= (cluster.resumes_ms ?? 0)}
      {const minutes = $derived(Math.ceil((nextDuty.due_ms - node.nowMs) / 60_000))}
      <!-- Only minutes: redrawing a text every second would cost more than the rest of the app. -->
      <p class="muted">{count("strip.next", Math.max(1, minutes))}</p>
    {/if}
    {#if isTall.current}<DutiesPlot cluster={id} {history} />{/if}
  </Card>
</div>

<style>
  .figures {
    display: grid;
    grid-template: 1fr / minmax(0, 1fr);
    gap: var(--space-4);
  }
  .money {
    display: flex;
    flex-direction: column;
    gap: var(--space-2);
    height: 100%;
  }
  .figure {
    align-items: baseline;
    row-gap: 0;
  }
  .figure > * {
    color: var(--text);
    font: 500 var(--size-5) var(--font-head);
  }
</style>
