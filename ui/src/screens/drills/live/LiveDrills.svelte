<script lang="ts">
  import type { ClusterView, DrillChoice } from "$api";

  import Button from "../../../components/Button.svelte";
  import Card from "../../../components/Card.svelte";
  import ErrorCard from "../../../components/ErrorCard.svelte";
  import Folds from "../../../components/Folds.svelte";
  import { when } from "../../../lib/format";
  import { t } from "../../../lib/messages";
  import { useApp } from "../../../model/app.svelte";
  import { Query } from "../../../model/query.svelte";
  import LiveDrill from "./LiveDrill.svelte";

  /**
   * Live drills, in which an operator causes a real failure to test the cluster, with the others' consent. Shows the
   * drills that are proposed or running, or else the two kinds that the user can propose, followed by past results.
   */
  let { cluster }: { cluster: ClusterView } = $props();

  const { backend, node } = useApp();
  const statusQuery = new Query(backend, "drill");
  const actionQuery = new Query(backend, "drill");

  // Every status update brings a new `cluster` object. Deriving the ID keeps that from repeating the request.
  const id = $derived(cluster.id);

  function load(): void {
    void statusQuery.ask({ cluster: id, choice: { kind: "show" } });
  }

  $effect(() => {
    // Reload every minute, because the reasons that prevent a drill can change without any action on this page.
    void node.minuteMs;
    if (node.connected) load();
  });

  const beacons = $derived(node.view?.beacons.length ?? 0);
  const me = $derived(cluster.seats.find((seat) => seat.me)?.number ?? 0);
  const currentDrills = $derived(cluster.absences.drills);
  const obstacles = $derived(statusQuery.latest?.obstacles ?? []);
  const unasked = $derived(statusQuery.latest?.unasked ?? []);
  const results = $derived(statusQuery.latest?.results ?? []);

  /** Also true during the first load, because no drill may be proposed until the obstacles are known. */
  const busy = $derived(actionQuery.busy || (statusQuery.busy && statusQuery.latest === null));
  const error = $derived(actionQuery.error ?? statusQuery.error);

  async function sendChoice(choice: DrillChoice): Promise<void> {
    await actionQuery.ask({ cluster: id, choice });
    if (actionQuery.answer.kind === "done") load();
  }
</script>

{#each currentDrills as { operator, running, agreed, duties, sentence, until_ms: untilMs } (operator)}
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
          <Button kind="first" disabled={actionQuery.busy} onclick={() => void sendChoice({ kind: "agree", operator })}>
            {t("liveDrill.agree")}
          </Button>
        {/if}
        {#if running || operator === me}
          <Button disabled={actionQuery.busy} onclick={() => void sendChoice({ kind: "end" })}>
            {running ? t("liveDrill.end") : t("liveDrill.withdraw")}
          </Button>
        {/if}
      </div>
    </div>
  </Card>
{/each}
<ErrorCard {error} />
{#if currentDrills.length === 0}
  <Folds>
    <LiveDrill
      {cluster}
      failure="leave"
      {beacons}
      {obstacles}
      {unasked}
      {busy}
      onpropose={(choice) => void sendChoice(choice)}
    />
    <LiveDrill
      {cluster}
      failure="unplug"
      {beacons}
      {obstacles}
      {unasked}
      {busy}
      onpropose={(choice) => void sendChoice(choice)}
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
