<script lang="ts">
  import type { CharterChange, ClusterView } from "$api";

  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { atExactClock } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { hasSigned } from "../../model/charter";
  import { Query } from "../../model/query.svelte";
  import CharterCard from "./CharterCard.svelte";
  import Leave from "./Leave.svelte";
  import MonthlyReport from "./MonthlyReport.svelte";
  import Propose from "./Propose.svelte";

  /**
   * The Charter page. A charter is a set of targets, such as uptime, that a cluster's operators agree on and sign. The
   * page shows the current and proposed charters, the monthly report on whether the targets were met, and the forms for
   * proposing or leaving a charter.
   */
  let { cluster }: { cluster: ClusterView } = $props();

  const { backend, node } = useApp();
  const charterQuery = new Query(backend, "charter");
  const changeQuery = new Query(backend, "change_charter");

  // Every status update brings a new `cluster` object. Deriving the ID keeps that from repeating the request.
  const id = $derived(cluster.id);

  function load(): void {
    void charterQuery.ask({ cluster: id });
  }

  $effect(() => {
    // Reload every minute, because other operators may have signed in the meantime.
    void node.minuteMs;
    load();
  });

  const reply = $derived(charterQuery.latest);
  const currentCharters = $derived((reply?.charters ?? []).filter(({ state }) => state !== "past"));

  /** Whether this operator has signed a charter and hasn't left it. */
  const canLeave = $derived((reply?.charters ?? []).some((charter) => hasSigned(charter, reply?.me ?? 0)));

  /** Returns whether the node accepted the change. */
  async function submitChange(wanted: CharterChange): Promise<boolean> {
    await changeQuery.ask({ cluster: id, change: wanted });
    if (changeQuery.answer.kind !== "done") return false;
    load();
    return true;
  }
</script>

<Head answers title={t("charter.title")} sentence={reply?.sentence} />
{#if node.stale && node.view !== null}
  <p class="muted">{t("stale.asOf", { at: atExactClock(node.view.at_ms) })}</p>
{/if}
<div class="stack gap-4">
  {@render charterCards(false)}
  <MonthlyReport {cluster} quiet={currentCharters.some((one) => !hasSigned(one, reply?.me ?? 0))} />
  {@render charterCards(true)}
  <ErrorCard error={charterQuery.error} onretry={load} />
  {#if reply === null}
    {#if charterQuery.error === null}<Skeleton rows={4} />{/if}
  {:else}
    <ErrorCard error={changeQuery.error} />
    <Card title={t("charter.change")} quiet>
      <div class="stack gap-4">
        <Propose
          cluster={cluster.id}
          draft={reply.draft}
          needed={reply.needed}
          busy={changeQuery.busy}
          onpropose={(form) => submitChange({ kind: "propose", form })}
        />
        {#if canLeave}<Leave busy={changeQuery.busy} onleave={() => submitChange({ kind: "leave" })} />{/if}
      </div>
    </Card>
  {/if}
</div>

<!-- Charters that this operator hasn't signed go above the report, and signed ones go below it. -->
{#snippet charterCards(signed: boolean)}
  {const me = $derived(reply?.me ?? 0)}
  {#each currentCharters.filter((one) => hasSigned(one, me) === signed) as charter (charter.hash)}
    <CharterCard
      {charter}
      seats={cluster.seats}
      {me}
      busy={changeQuery.busy}
      onsign={() => submitChange({ kind: "sign", hash: charter.hash })}
    />
  {/each}
{/snippet}
