<script lang="ts">
  import type { ClusterView, Dependency } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Head from "../../components/Head.svelte";
  import { names } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { operatorsToAsk, questionFor, verdictOf } from "../../model/diversity";
  import { Query } from "../../model/query.svelte";
  import { operatorName } from "../../model/words";
  import PartDialog from "./PartDialog.svelte";
  import Parts from "./Parts.svelte";

  /**
   * The Diversity page. It shows which clients, providers and connections ("parts") the operators have in common, and
   * whether a single failure could stop the validators.
   */
  let { cluster }: { cluster: ClusterView } = $props();

  const app = useApp();
  const id = $derived(cluster.id);

  // The node's status already includes the assessment. This request adds which operators have tended to go offline
  // together, which only the history shows.
  const history = new Query(app.backend, "diversity");
  $effect(() => {
    if (!app.node.stale) void history.ask({ cluster: id, what_if: null });
  });

  const jointOutages = $derived(history.latest?.together ?? []);

  /** Other operators whose clients aren't all known. The user can check their own computers, and has to ask the rest. */
  const unknown = $derived(operatorsToAsk(cluster));
  const ownSeats = $derived(app.ownComputers.seats.inCluster(cluster));
  const seatsToCheck = $derived(unknown.filter(({ number }) => ownSeats.includes(number)));
  const seatsToAsk = $derived(unknown.filter(({ number }) => !ownSeats.includes(number)));

  /** The table cell whose dialog is open: an operator, and what their node depends `on`. */
  let selectedCell = $state.raw<{ operator: number; on: Dependency } | null>(null);
  const seat = $derived(cluster.seats.find(({ number }) => number === selectedCell?.operator));
</script>

<Head answers title={t("nav.diversity")} sentence={cluster.diversity.sentence} more={cluster.diversity.summary} />
<div class="stack gap-4">
  {#if cluster.diversity.change !== null}
    <Card title={t("diversity.change")}><p>{cluster.diversity.change.sentence}</p></Card>
  {/if}
  {#if jointOutages.length > 0}
    <Card title={t("diversity.together")} quiet>
      <ul class="stack">
        {#each jointOutages as { operators, sentence } (operators.join())}<li>{sentence}</li>{/each}
      </ul>
    </Card>
  {/if}
  <Card title={t("diversity.parts")} quiet={cluster.diversity.change !== null}>
    <div class="stack">
      <p>{t("diversity.partsText")}</p>
      {#if app.ownComputers.countIn(cluster) > 1 && verdictOf(cluster, "beacon_node") === "unknown"}
        <p>{t("diversity.ownComputers")}</p>
        <code class="box">hearth config privacy beacon-fingerprints</code>
      {/if}
      <Parts {cluster} onchoose={(operator, on) => (selectedCell = { operator, on })} />
      {#if seatsToCheck.length > 0}<p>
          {t("diversity.checkOwn", { names: names(seatsToCheck.map(operatorName)) })}
        </p>{/if}
      <p><a href={href({ name: "settings", tab: "privacy", part: "disclosure" })}>{t("disclosure.title")}</a></p>
    </div>
  </Card>
  {#if seatsToAsk.length > 0}
    <Card title={t("diversity.askTitle")} quiet>
      <div class="stack">
        <p>{t("diversity.askText")}</p>
        <div class="buttons">
          {#each seatsToAsk as one (one.number)}
            {const name = $derived(operatorName(one))}
            <Button small onclick={() => void app.copy(questionFor(cluster, one), t("diversity.asked", { name }))}>
              {t("diversity.ask", { name })}
            </Button>
          {/each}
        </div>
      </div>
    </Card>
  {/if}
</div>
{#if selectedCell !== null && seat !== undefined}
  <PartDialog {cluster} {seat} on={selectedCell.on} onclose={() => (selectedCell = null)} />
{/if}
