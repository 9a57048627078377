<script lang="ts">
  import type { ClusterView } from "$api";

  import Card from "../../components/Card.svelte";
  import Copy from "../../components/Copy.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Notice from "../../components/Notice.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { monthText } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { reportCommand } from "../../model/charter";
  import { Query } from "../../model/query.svelte";
  import Budget from "./Budget.svelte";
  import OperatorTable from "./OperatorTable.svelte";
  import OwnKnowledge from "./OwnKnowledge.svelte";

  /**
   * Shows how the cluster and each operator performed in one month. Every node computes the report from the same
   * observations, which the operators sign and exchange. `quiet` draws the card as secondary content.
   */
  let { cluster, quiet }: { cluster: ClusterView; quiet: boolean } = $props();

  const { backend, node } = useApp();
  const reportQuery = new Query(backend, "monthly_report");

  /** The selected month, or `null` for the current month. */
  let month = $state<string | null>(null);

  const id = $derived(cluster.id);

  function load(): void {
    void reportQuery.ask({ cluster: id, month, notes_from: null });
  }

  $effect(() => {
    // Reload every minute to pick up new observations, which arrive every hour.
    void node.minuteMs;
    load();
  });

  const reply = $derived(reportQuery.latest);
  const exportCommand = $derived(reportCommand(reply?.report.month ?? ""));
</script>

<Card {quiet} title={t("monthlyReport.title")}>
  {#snippet aside()}
    {#if reply !== null}
      <label>
        <span class="aside">{t("monthlyReport.month")}</span>
        <select value={reply.report.month} onchange={(event) => (month = event.currentTarget.value)}>
          {#each reply.months as one (one)}<option value={one}>{monthText(one)}</option>{/each}
        </select>
      </label>
    {/if}
  {/snippet}
  {#if reportQuery.error !== null}
    <ErrorCard error={reportQuery.error} onretry={load} />
  {:else if reply === null}
    <Skeleton rows={4} />
  {:else}
    <div class="stack gap-4">
      <p class="lead">{reply.sentence}</p>
      {#if reply.report.budget !== null}<Budget budget={reply.report.budget} />{/if}
      {#if reply.advice !== null}<Notice tone="warning" announced={false}>{reply.advice}</Notice>{/if}
      {#if reply.report.observers.length > 0}
        <OperatorTable report={reply.report} seats={cluster.seats} />
        <p class="small muted">
          {t("monthlyReport.words", { words: reply.report.words.join(" ") })}
          {#if !reply.is_final}{t("monthlyReport.open")}{/if}
        </p>
        {#if exportCommand !== null}
          <p class="small muted">
            {t("monthlyReport.file")} <code>{exportCommand}</code>
            <Copy text={exportCommand} what={t("monthlyReport.command")} />
          </p>
        {/if}
      {/if}
      <OwnKnowledge {cluster} month={reply.report.month} />
    </div>
  {/if}
</Card>
