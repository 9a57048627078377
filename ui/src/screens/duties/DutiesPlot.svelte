<script lang="ts">
  import { PERIOD_STEP_MS, type Step } from "$api";

  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Plot from "../../components/plot/Plot.svelte";
  import type { Point } from "../../components/plot/scale";
  import Segmented from "../../components/Segmented.svelte";
  import { atClock, dayText, when } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { dutiesOf } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { isOutage, permille, slotAfter, slots } from "../../model/chart";
  import type { DutyHistory } from "../../model/duty-history.svelte";

  /** A bar chart of a cluster's success rate over time. Clicking a bar opens the missed duties up to that time. */
  let { cluster, history }: { cluster: string; history: DutyHistory } = $props();

  const options = (["day", "week", "month"] as const).map((value) => ({ value, label: t(`effect.${value}`) }));
  const { node, router } = useApp();
  const { period, query } = $derived(history);

  const stepMs = $derived(PERIOD_STEP_MS[period]);
  const formatTime = $derived({ day: atClock, week: (ms: number) => when(ms, 0), month: dayText }[period]);
  const points = $derived((query.latest?.steps ?? []).flatMap((step) => pointOf(step) ?? []));

  /** Builds the bar for one time step, with its values in percent. Returns `null` if the step has no success rate. */
  function pointOf({ from_ms: at, tally }: Step): Point | null {
    const donePermille = permille(tally);
    if (donePermille === null) return null;

    const { unknown } = tally;
    const delay = tally.mean_delay_milli;
    const notes = [
      tally.missed > 0 && t("effect.missed", { n: tally.missed }),
      unknown > 0 && count("effect.unknown", unknown),
      delay !== null && t("effect.delay", { slots: count("slots", Number(slots(delay))) }),
    ];
    return {
      at,
      values: [donePermille / 10],
      missed: (100 * tally.missed) / (tally.done + tally.missed + unknown),
      note: notes.filter((note) => note !== false).join(" "),
      ...(isOutage(tally) && { marker: "low" }),
    };
  }

  function onopen({ at }: Point): void {
    const network = node.view?.network ?? null;
    if (network !== null) router.go(dutiesOf(cluster, { misses: true, before: slotAfter(at + stepMs, network) }));
  }
</script>

<Card title={t("effect.title")} quiet>
  {#snippet aside()}<Segmented
      legend={t("effect.period")}
      {options}
      value={period}
      onchange={(chosen) => (history.period = chosen)}
    />{/snippet}
  <ErrorCard error={query.error} />
  {#if query.latest !== null}
    <!-- The bars begin at zero, so that a single miss doesn't look like a collapse. -->
    <Plot
      label={t("effect.title")}
      series={[t("effect.title")]}
      {points}
      {stepMs}
      span={{ from: query.latest.from_ms, until: query.latest.until_ms }}
      markers={{ low: t("effect.outage") }}
      covers={[0, 100]}
      height={125}
      unit="%"
      time={formatTime}
      {onopen}
    />
  {/if}
</Card>
