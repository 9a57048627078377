<script lang="ts">
  import type { Coin } from "$api";

  import Plot from "../../components/plot/Plot.svelte";
  import SaveCsv from "../../components/SaveCsv.svelte";
  import { dayText } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { earningsCsv } from "../../model/csv";
  import { followTrends, lastDays } from "../../model/trends.svelte";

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
  const period = $derived(lastDays(days, app.node.minuteMs));
  const points = $derived(
    all
      .filter(({ from_ms: at }) => at >= period.from)
      .map(({ from_ms: at, earned: { gwei } }) => ({ at, values: [gwei / coin.gwei], dip: gwei < 0 })),
  );
</script>

<Plot
  label={t("earnings.plot")}
  series={[t("validator.earned")]}
  {points}
  {...period}
  unit={coin.symbol}
  time={dayText}
  {height}
/>
{#if saves && all.length > 0}<SaveCsv name="earnings" csv={() => earningsCsv(all, coin)} />{/if}
