<script lang="ts">
  import type { ClusterView } from "$api";

  import Card from "../../components/Card.svelte";
  import Facts, { type Fact } from "../../components/Facts.svelte";
  import Head from "../../components/Head.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import { howLong, when } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { amount, gain } from "../../lib/money";
  import { useApp } from "../../model/app.svelte";
  import { ownShare } from "../shared/words";
  import EarningsPlot from "./EarningsPlot.svelte";

  /** Balance and earnings of a cluster, its next block and its next sync committee. */
  let { cluster }: { cluster: ClusterView } = $props();
  const { node } = useApp();
  const network = $derived(node.view?.network ?? null);
  const earnings = $derived(cluster.earnings);
  const PERIODS = (["30", "90", "365"] as const).map((value) => ({ value, label: count("time.days", Number(value)) }));
  let days = $state("30");

  const block = $derived.by(() => {
    const { block_ms, block_every_ms } = cluster.upcoming;
    if (block_ms !== null) return when(block_ms, node.minuteMs);
    return block_every_ms === null ? t("unknown") : t("earnings.noBlock", { long: howLong(block_every_ms) });
  });
  const committee = $derived.by(() => {
    const { sync_committee: term, sync_known_until_ms: known } = cluster.upcoming;
    if (term === null)
      return known === null ? t("unknown") : t("earnings.noCommittee", { until: when(known, node.minuteMs) });
    const until = when(term.until_ms, node.minuteMs);
    return term.from_ms <= node.minuteMs
      ? t("earnings.inCommittee", { until })
      : t("earnings.nextCommittee", { from: when(term.from_ms, node.minuteMs), until });
  });
  const facts = $derived.by(() => {
    if (network === null) return [];
    const { day, week, total, since_ms } = earnings;
    const list: Fact[] = [
      { term: t("earnings.day"), value: gain(day.gwei, network.coin) },
      { term: t("earnings.since", { when: when(since_ms, node.minuteMs) }), value: gain(total.gwei, network.coin) },
    ];
    if (week.withdrawn !== "0")
      list.push({ term: t("earnings.withdrawn"), value: amount(week.withdrawn, network.coin) });
    if (Number(week.moved) > 0) list.push({ term: t("earnings.moved"), value: amount(week.moved, network.coin) });
    if (total.unknown_hours > 0)
      list.push({ term: t("earnings.notKnown"), value: count("time.hours", total.unknown_hours) });
    list.push(
      { term: t("earnings.block"), value: block },
      { term: t("earnings.committee"), gloss: t("gloss.syncCommittee"), value: committee },
    );
    return list;
  });
</script>

{#if cluster.shared === undefined}
  <Head
    answers
    title={t("nav.earnings")}
    sentence={earnings.sentence === "" ? t("earnings.none") : earnings.sentence}
  />
{:else}
  <Head answers title={t("nav.earnings")} sentence={ownShare(cluster.shared)} more={earnings.sentence} />
{/if}
{#if earnings.balance !== null && network !== null}
  <Card title={t(cluster.shared === undefined ? "earnings.plot" : "shared.wholePlot")}>
    {#snippet aside()}<Segmented
        legend={t("effect.period")}
        options={PERIODS}
        value={days}
        onchange={(chosen) => (days = chosen)}
      />{/snippet}
    <div class="stack">
      <EarningsPlot cluster={cluster.id} coin={network.coin} days={Number(days)} height={180} saves />
      <Facts {facts} />
      <p class="small muted">{t("earnings.tips")}</p>
    </div>
  </Card>
{/if}
