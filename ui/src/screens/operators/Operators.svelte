<script lang="ts">
  import type { ClusterView, OperatorDay } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import Facts from "../../components/Facts.svelte";
  import Head from "../../components/Head.svelte";
  import Bars from "../../components/plot/Bars.svelte";
  import Plot from "../../components/plot/Plot.svelte";
  import Shape from "../../components/Shape.svelte";
  import Table from "../../components/Table.svelte";
  import { dayText } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { has } from "../../model/features";
  import { percent, permille } from "../../model/chart";
  import { feesOfCluster } from "../../model/paid-fees";
  import { DAY_MS, followTrends, MIN_TREND_DAYS, startOfLastDays } from "../../model/trends.svelte";
  import { operatorsSentence, operatorStateWord, operatorTitle, pathWord } from "../../model/words";
  import { seatShape } from "../cluster/seat-shape";
  import SeatPanel from "./SeatPanel.svelte";

  /**
   * The Operators screen: each operator's current state, and their uptime and latency over the last 30 days. `opened`
   * is the number of the operator whose details panel is open.
   */
  let { cluster, opened }: { cluster: ClusterView; opened: number | undefined } = $props();
  /** The smallest scale for the latency bars, so that a fast connection doesn't fill a whole bar. */
  const LATENCY_SCALE_MS = 100;
  const app = useApp();
  const { node, router } = app;
  const { id, seats, needed } = $derived(cluster);
  const trends = followTrends(app, () => id);
  const periodStartMs = $derived(startOfLastDays(30, node.minuteMs));
  const days = $derived((trends.latest?.operators ?? []).filter(({ from_ms: at }) => at >= periodStartMs));
  const series = $derived(seats.map(operatorTitle));
  const openedSeat = $derived(seats.find(({ number }) => number === opened));
  /** An SSV committee has no direct connections between operators and no cluster lock, so those parts are hidden. */
  const isCommittee = $derived(has(cluster, "operator_key"));
  const columns = $derived(
    isCommittee
      ? [t("seat.name"), t("seat.state"), t("operators.uptime")]
      : [t("seat.name"), t("seat.state"), t("seat.path"), t("operators.uptime"), t("watch.change")],
  );

  /**
   * Of the attestations that an operator could have signed on these days, how many per thousand they signed in time.
   */
  function uptimePermille(operatorDays: readonly OperatorDay[]): number | null {
    const done = operatorDays.reduce((sum, day) => sum + day.signed, 0);
    const all = operatorDays.reduce((sum, day) => sum + day.of, 0);
    return permille({ done, missed: all - done });
  }

  /** Builds one chart point per day, with a value for each operator. */
  const pointsByDay = (value: (day: OperatorDay) => number | null) =>
    [...new Set(days.map(({ from_ms: at }) => at))].map((at) => ({
      at,
      values: seats.map(
        ({ number }) => days.filter((day) => day.from_ms === at && day.number === number).map(value)[0] ?? null,
      ),
    }));
  /** In percent, so the per-thousand value is divided by 10. */
  const uptimes = $derived(pointsByDay((day) => (day.of === 0 ? null : (uptimePermille([day]) ?? 0) / 10)));
  const latencies = $derived(pointsByDay((day) => day.rtt_ms));
  /** Whether there are enough days for line charts. Until then, bars are shown. */
  const hasTrend = $derived(uptimes.length >= MIN_TREND_DAYS);

  const uptimeRows = $derived(
    seats.map((seat) => {
      const value = uptimePermille(days.filter(({ number }) => number === seat.number));
      return { name: operatorTitle(seat), value, text: percent(value) };
    }),
  );
  const latencyRows = $derived(
    series.map((name, index) => {
      const value = latencies.at(-1)?.values[index] ?? null;
      return { name, value, text: `${value ?? "–"} ms` };
    }),
  );
</script>

<Head
  answers
  title={t("operators.title")}
  sentence={node.stale ? undefined : t("operators.summary", { state: operatorsSentence(cluster), needed })}
>
  {#if has(cluster, "key_changes") || feesOfCluster(node.view, id) !== undefined}
    <Button
      small
      onclick={() => {
        router.go({ name: "change-keys", cluster: id });
      }}
    >
      {t("operators.change")}
    </Button>
  {/if}
</Head>
<div class="stack gap-4">
  <Card>
    <Table label={t("operators.title")} {columns}>
      {#each seats as seat (seat.number)}
        {const [current, name] = $derived([node.stale ? null : seat, operatorTitle(seat)] as const)}
        <tr>
          <th scope="row">
            <a href={href({ name: "operators", cluster: id, operator: seat.number })}>
              {seat.me ? t("seats.you", { name }) : name}
            </a>
          </th>
          <td><span class="row gap-2"><Shape shape={seatShape(current)} />{operatorStateWord(current)}</span></td>
          {#if !isCommittee}
            <td>{seat.me || seat.rtt_ms === null ? "–" : `${pathWord(seat.path)} · ${seat.rtt_ms} ms`}</td>
          {/if}
          <td class="amount">{percent(uptimePermille(days.filter(({ number }) => number === seat.number)))}</td>
          {#if !isCommittee}
            <td>
              {#if !seat.me && has(cluster, "key_changes")}<a
                  href={href({ name: "change-keys", cluster: id, operator: seat.number })}
                >
                  {t("operators.replace")}<span class="aside"> {name}</span>
                </a>{/if}
            </td>
          {/if}
        </tr>
      {/each}
    </Table>
  </Card>
  <div class={{ columns: !isCommittee }}>
    <Card title={t("operators.uptime")} quiet>
      {#if hasTrend}
        <Plot
          kind="lines"
          label={t("operators.uptime")}
          {series}
          points={uptimes}
          stepMs={DAY_MS}
          covers={[99, 100]}
          unit="%"
          time={dayText}
        />
      {:else}
        <Bars label={t("operators.uptime")} rows={uptimeRows} most={1_000} />
      {/if}
      <p class="small muted">{t("operators.uptimeText")}</p>
    </Card>
    {#if !isCommittee}
      <Card title={t("seat.rtt")} quiet>
        {#if hasTrend}
          <Plot
            kind="lines"
            label={t("seat.rtt")}
            {series}
            points={latencies}
            stepMs={DAY_MS}
            unit="ms"
            time={dayText}
          />
        {:else}
          <Bars
            label={t("seat.rtt")}
            rows={latencyRows}
            most={Math.max(LATENCY_SCALE_MS, ...latencyRows.map(({ value }) => value ?? 0))}
          />
          <p class="small muted">{t("operators.latencyText")}</p>
        {/if}
      </Card>
    {/if}
  </div>
  {#if !isCommittee}
    <Facts
      facts={[
        {
          term: t("lock.hash"),
          gloss: t("gloss.lockHash"),
          value: id,
          mono: true,
          copy: id,
        },
      ]}
    />
  {/if}
</div>
{#if openedSeat !== undefined}
  <Dialog
    side
    title={operatorTitle(openedSeat)}
    onclose={() => {
      router.replace({ name: "operators", cluster: id });
    }}
  >
    <SeatPanel {cluster} seat={openedSeat} />
  </Dialog>
{/if}
