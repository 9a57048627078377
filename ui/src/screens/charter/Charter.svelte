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

  /** Charter of a cluster, and whether its operators met it. */
  let { cluster }: { cluster: ClusterView } = $props();
  const { backend, node } = useApp();
  const charters = new Query(backend, "charter");
  const changes = new Query(backend, "change_charter");

  // The cluster is a new object in every view, but its id stays.
  const id = $derived(cluster.id);
  function ask(): void {
    void charters.ask({ cluster: id });
  }
  $effect(() => {
    // Other operators may have signed.
    void node.minuteMs;
    ask();
  });
  const reply = $derived(charters.latest);
  const current = $derived((reply?.charters ?? []).filter(({ state }) => state !== "past"));
  const bound = $derived((reply?.charters ?? []).some((charter) => hasSigned(charter, reply?.me ?? 0)));

  /** Returns whether the node accepted the change. */
  async function change(wanted: CharterChange): Promise<boolean> {
    await changes.ask({ cluster: id, change: wanted });
    if (changes.answer.kind !== "done") return false;
    ask();
    return true;
  }
</script>

<Head answers title={t("charter.title")} sentence={reply?.sentence} />
{#if node.stale && node.view !== null}
  <p class="muted">{t("stale.asOf", { at: atExactClock(node.view.at_ms) })}</p>
{/if}
<div class="stack gap-4">
  {@render cards(false)}
  <MonthlyReport {cluster} quiet={current.some((one) => !hasSigned(one, reply?.me ?? 0))} />
  {@render cards(true)}
  <ErrorCard error={charters.error} onretry={ask} />
  {#if reply === null}
    {#if charters.error === null}<Skeleton rows={4} />{/if}
  {:else}
    <ErrorCard error={changes.error} />
    <Card title={t("charter.change")} quiet>
      <div class="stack gap-4">
        <Propose
          cluster={cluster.id}
          draft={reply.draft}
          needed={reply.needed}
          busy={changes.busy}
          onpropose={(form) => change({ kind: "propose", form })}
        />
        {#if bound}<Leave busy={changes.busy} onleave={() => change({ kind: "leave" })} />{/if}
      </div>
    </Card>
  {/if}
</div>

<!-- A charter that waits for this operator comes before the report. -->
{#snippet cards(signed: boolean)}
  {@const me = reply?.me ?? 0}
  {#each current.filter((one) => hasSigned(one, me) === signed) as charter (charter.hash)}
    <CharterCard
      {charter}
      seats={cluster.seats}
      {me}
      busy={changes.busy}
      onsign={() => change({ kind: "sign", hash: charter.hash })}
    />
  {/each}
{/snippet}
