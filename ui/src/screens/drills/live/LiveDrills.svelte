<script lang="ts">
  import type { ClusterView, DrillChoice } from "$api";

  import Button from "../../../components/Button.svelte";
  import Card from "../../../components/Card.svelte";
  import ErrorCard from "../../../components/ErrorCard.svelte";
  import Folds from "../../../components/Folds.svelte";
  import { when } from "../../../lib/format";
  import { t } from "../../../lib/messages";
  import { absencesOf } from "../../../model/absences";
  import { useApp } from "../../../model/app.svelte";
  import { Query } from "../../../model/query.svelte";
  import LiveDrill from "./LiveDrill.svelte";

  /** Drills while the validators run: those in progress, two to propose, and past results. */
  let { cluster }: { cluster: ClusterView } = $props();
  const { backend, node } = useApp();
  const shown = new Query(backend, "drill");
  const chosen = new Query(backend, "drill");

  // The cluster is a new object in every view, but its id stays.
  const id = $derived(cluster.id);
  function ask(): void {
    void shown.ask({ cluster: id, choice: { kind: "show" } });
  }
  $effect(() => {
    // Obstacles come and go without a decision here.
    void node.minuteMs;
    if (node.connected) ask();
  });

  const beacons = $derived(node.view?.beacons.length ?? 0);
  const me = $derived(cluster.seats.find((seat) => seat.me)?.number ?? 0);
  const current = $derived(absencesOf(cluster).drills);
  const obstacles = $derived(shown.latest?.obstacles ?? []);
  const unasked = $derived(shown.latest?.unasked ?? []);
  const results = $derived(shown.latest?.results ?? []);
  /** Nothing can be proposed before the obstacles are known. */
  const busy = $derived(chosen.busy || (shown.busy && shown.latest === null));
  const error = $derived(chosen.error ?? shown.error);

  async function choose(choice: DrillChoice): Promise<void> {
    await chosen.ask({ cluster: id, choice });
    if (chosen.answer.kind === "done") ask();
  }
</script>

{#each current as { operator, running, agreed, duties, sentence, until_ms: untilMs } (operator)}
  <Card title={running ? t("liveDrill.running") : t("liveDrill.proposed")}>
    <div class="stack">
      <p role="status" class="lead">{sentence}</p>
      <p>
        {running
          ? t("liveDrill.progress", { duties, at: when(untilMs, node.nowMs) })
          : t("liveDrill.open", { at: when(untilMs, node.nowMs) })}
      </p>
      <div class="buttons">
        {#if !running && operator !== me && !agreed.includes(me)}
          <Button kind="first" disabled={chosen.busy} onclick={() => void choose({ kind: "agree", operator })}>
            {t("liveDrill.agree")}
          </Button>
        {/if}
        {#if running || operator === me}
          <Button disabled={chosen.busy} onclick={() => void choose({ kind: "end" })}>
            {running ? t("liveDrill.end") : t("liveDrill.withdraw")}
          </Button>
        {/if}
      </div>
    </div>
  </Card>
{/each}
<ErrorCard {error} />
{#if current.length === 0}
  <Folds>
    <LiveDrill
      {cluster}
      failure="leave"
      {beacons}
      {obstacles}
      {unasked}
      {busy}
      onpropose={(choice) => void choose(choice)}
    />
    <LiveDrill
      {cluster}
      failure="unplug"
      {beacons}
      {obstacles}
      {unasked}
      {busy}
      onpropose={(choice) => void choose(choice)}
    />
  </Folds>
{/if}
{#if results.length > 0}
  <Card title={t("liveDrill.results")} quiet>
    <ul class="stack">
      {#each results as { at_ms: atMs, operator, sentence } (`${atMs} ${operator}`)}
        <li><span class="muted">{when(atMs, node.nowMs)}</span> {sentence}</li>
      {/each}
    </ul>
  </Card>
{/if}
