<script lang="ts">
  import type { ClusterView, DutyRecord } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import SaveCsv from "../../components/SaveCsv.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { atClock, atExactClock, grouped } from "../../lib/format";
  import { t } from "../../lib/messages";
  import type { DutiesRoute } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { dutiesCsv } from "../../model/csv";
  import { fingerprint } from "../../model/chain";
  import { percent } from "../../model/chart";
  import { DutyHistory } from "../../model/duty-history.svelte";
  import { findDuty, nextPageBefore, timeline, validatorsOf, type RowsBy } from "../../model/timeline";
  import DutiesPlot from "./DutiesPlot.svelte";
  import DutyDrawer from "./DutyDrawer.svelte";
  import Legend from "./Legend.svelte";
  import Timeline from "./Timeline.svelte";

  /**
   * A cluster's Duties page: a timeline of its duties, and a chart of its success rate. The route holds the duty whose
   * details are open, the filter for missed duties, and the slot `before` which older duties are shown.
   */
  let { route, cluster }: { route: DutiesRoute; cluster: ClusterView } = $props();

  const app = useApp();
  const { node, router } = app;
  const dutiesQuery = new Query(app.backend, "duties");
  const history = new DutyHistory(app, () => cluster, "day");

  /** The most duties that the node returns in one reply. */
  const MAX_ROWS = 500;

  const { duty: selectedDuty, misses: onlyMisses, before } = $derived(route);

  /** The validator to filter by, or `null` for all validators. */
  let validator = $state<string | null>(null);
  let rowsBy = $state<RowsBy>("family");

  const network = $derived(node.view?.network ?? null);
  const clusterId = $derived(cluster.id);
  const resultsFingerprint = $derived(fingerprint(cluster.strip));

  function load(): void {
    void dutiesQuery.ask({ cluster: clusterId, validator, only_misses: onlyMisses, before, limit: MAX_ROWS });
  }

  $effect(() => {
    // Reload whenever one of the latest duties gets a new result.
    void resultsFingerprint;
    load();
  });

  const duties = $derived(dutiesQuery.latest?.duties ?? null);

  // The options of the validator filter. They're only taken from unfiltered replies, so that the list stays complete
  // while a filter is active.
  let validatorOptions = $state.raw<string[]>([]);
  $effect(() => {
    if (duties === null) return;
    const found = validatorsOf(duties);
    if (validator === null && !onlyMisses && found.join() !== validatorOptions.join()) validatorOptions = found;
  });

  const timelineData = $derived(duties === null || network === null ? null : timeline(duties, network, rowsBy));
  const openDuty = $derived(duties === null || selectedDuty === null ? null : findDuty(duties, selectedDuty));
  const { period } = $derived(history);

  /** The success rate in tenths of a percent, or `null` if there were no duties. */
  const successRate = $derived(history.done ?? cluster.effectiveness[period]);
  const sentence = $derived(
    successRate === null
      ? t("strip.empty")
      : `${percent(successRate)} ${t("effect.doneIn", { period: t(`effect.${period}`) })}`,
  );

  function updateRoute(change: Partial<DutiesRoute>): void {
    router.replace({ ...route, ...change });
  }

  function showDuty({ slot, kind }: DutyRecord): void {
    updateRoute({ duty: { slot, kind } });
  }

  const olderPageSlot = $derived(dutiesQuery.latest === null ? null : nextPageBefore(dutiesQuery.latest));
  const pageNote = $derived(before === null ? null : t("duties.before", { slot: grouped(before) }));
</script>

<Head answers title={t("nav.duties")} {sentence} more={pageNote}>
  {#if duties !== null && duties.length > 0}<SaveCsv name="duties" csv={() => dutiesCsv(duties)} />{/if}
</Head>

{#if node.stale && node.view !== null}
  <p class="muted asof">{t("stale.asOf", { at: atExactClock(node.view.at_ms) })}</p>
{/if}

<div class="filters">
  {#if validatorOptions.length > 1}
    <label>
      <span>{t("duties.validator")}</span>
      <select
        value={validator ?? ""}
        onchange={(event) => (validator = event.currentTarget.value === "" ? null : event.currentTarget.value)}
      >
        <option value="">{t("duties.allValidators")}</option>
        {#each validatorOptions as one (one)}<option value={one}>{app.validators.nameOf(one)}</option>{/each}
      </select>
    </label>
  {/if}
  <Segmented
    legend={t("duties.show")}
    value={onlyMisses ? "misses" : "all"}
    options={[
      { value: "all", label: t("duties.all") },
      { value: "misses", label: t("duties.onlyMisses") },
    ]}
    onchange={(value) => {
      updateRoute({ misses: value === "misses" });
    }}
  />
  <Segmented
    legend={t("duties.rows")}
    value={rowsBy}
    options={[
      { value: "family", label: t("duties.byKind") },
      { value: "validator", label: t("duties.byValidator") },
    ]}
    onchange={(value) => (rowsBy = value)}
  />
</div>

<ErrorCard error={dutiesQuery.error} onretry={load} />
{#if timelineData === null}
  {#if dutiesQuery.error === null}<Skeleton rows={5} />{/if}
{:else if timelineData.columns.length === 0}
  <Card>
    <p>
      {#if onlyMisses}
        {t("duties.noMissesText")}
      {:else if cluster.next_duty !== null}
        {t("duties.first", { at: atClock(cluster.next_duty.due_ms) })}
      {:else}
        {t("strip.empty")}
      {/if}
    </p>
  </Card>
{:else}
  <Card flush>
    <Timeline
      timeline={timelineData}
      {rowsBy}
      nameOf={(validator) => app.validators.nameOf(validator)}
      opened={selectedDuty}
      onopen={showDuty}
    />
    <Legend />
  </Card>
{/if}
{#if olderPageSlot !== null || before !== null}
  <div class="buttons pages">
    {#if olderPageSlot !== null}
      <Button
        small
        onclick={() => {
          router.go({ ...route, duty: null, before: olderPageSlot });
        }}
      >
        {t("duties.older")}
      </Button>
    {/if}
    {#if before !== null}
      <Button
        small
        kind="quiet"
        onclick={() => {
          router.go({ ...route, duty: null, before: null });
        }}
      >
        {t("duties.latest")}
      </Button>
    {/if}
  </div>
{/if}
<div class="pages"><DutiesPlot cluster={cluster.id} {history} /></div>

{#if openDuty !== null}
  <DutyDrawer
    duty={openDuty}
    sameSlot={(duties ?? []).filter(({ slot, kind }) => slot === openDuty.slot && kind !== openDuty.kind)}
    {cluster}
    {network}
    onopen={showDuty}
    onclose={() => {
      updateRoute({ duty: null });
    }}
  />
{/if}

<style>
  .pages {
    margin-top: var(--space-4);
  }
  .filters {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--space-3);
    margin-bottom: var(--space-4);
  }
  label {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--space-2);
    font-size: var(--size-1);
    font-weight: 600;
  }
  .asof {
    margin-bottom: var(--space-3);
  }
</style>
