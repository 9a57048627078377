<script lang="ts">
  import type { Coin } from "$api";

  import Plot from "../../components/plot/Plot.svelte";
  import { MIN_POINTS } from "../../components/plot/scale";
  import SaveCsv from "../../components/SaveCsv.svelte";
  import { dayText } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { earningsCsv } from "../../model/csv";
  import { DAY_MS, followTrends, startOfLastDays } from "../../model/trends.svelte";

  /** Earnings of the last days. `saves`: whether all days can be saved. */
  let {
    cluster,
    coin,
    days,
    height,
    saves = false,
  }: { cluster: string; coin: Coin; days: number; height: number; saves?: boolean } = $props();
  const app = useApp();
  const trends = followTrends(app, () => cluster);
  const all = $derived(trends.latest?.days ?? []);
  const members = $derived(app.node.view?.clusters.find(({ id }) => id === cluster)?.shared?.members);
  const from = $derived(startOfLastDays(days, app.node.minuteMs));
  const points = $derived(
    all
      .filter(({ from_ms: at }) => at >= from)
      .map(({ from_ms: at, earned: { gwei } }) => ({
        at,
        values: [gwei / coin.gwei],
        unfinished: at + DAY_MS > app.node.minuteMs,
      })),
  );
  // The first and the last day can be incomplete.
  const whole = $derived(points.slice(1, -1).flatMap(({ values }) => values));
  const mean = $derived(
    whole.length < MIN_POINTS
      ? undefined
      : Number((whole.reduce((sum, value) => sum + value) / whole.length).toPrecision(2)),
  );
</script>

{#if points.length >= MIN_POINTS}
  <Plot
    {mean}
    label={t("earnings.plot")}
    series={[t("validator.earned")]}
    {points}
    stepMs={DAY_MS}
    unit={coin.symbol}
    time={dayText}
    {height}
  />
{:else if trends.latest !== null}<p class="later small muted">{t("plot.later")}</p>{/if}
{#if saves && all.length > 0}<SaveCsv name="earnings" csv={() => earningsCsv(all, coin, members)} />{/if}
