<script lang="ts">
  import type { ClusterView, SplitsView } from "$api";
  import type { Snippet } from "svelte";

  import Card from "../../components/Card.svelte";
  import Notice from "../../components/Notice.svelte";
  import Table from "../../components/Table.svelte";
  import Tag from "../../components/Tag.svelte";
  import { ago } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { operatorTitle } from "../../model/words";
  import ValidatorName from "../validators/ValidatorName.svelte";
  import { lifetimeText, stageOf, trialProblem } from "./words";

  /** The state of each split, each operator's progress with unfinished ones, and the last trial signature. */
  let { cluster, view, children }: { cluster: ClusterView; view: SplitsView; children?: Snippet } = $props();
  const { node } = useApp();

  const TONES = {
    otherKey: "critical",
    accepting: "info",
    tables: "info",
    trial: "info",
    takeover: "ok",
    ready: "ok",
    signing: "ok",
    ended: "ash",
  } as const;

  const unfinished = $derived(view.splits.filter(({ signing }) => !signing.is_ready));
  const problems = $derived([
    ...new Set([
      ...view.problems,
      ...view.splits.flatMap(({ table }) => (table.kind === "fetching" ? (table.problem ?? []) : [])),
    ]),
  ]);

  /** An operator's copies of the unfinished splits. It has none until it accepts them. */
  const copiesOf = (number: number) =>
    unfinished.flatMap(({ operators }) => operators.filter(({ operator }) => operator === number));
</script>

<Card title={t("splitKey.splits")}>
  <div class="stack gap-4">
    {#each problems as problem (problem)}<Notice tone="warning"><p>{problem}</p></Notice>{/each}
    <Table label={t("splitKey.splits")} columns={[t("validator.name"), t("splitKey.state"), t("splitKey.lasts")]}>
      {#each view.splits as split (split.hash)}
        {const stage = $derived(stageOf(split, cluster, node.minuteMs))}
        <tr>
          <th scope="row"><ValidatorName pubkey={split.summary.validator} /></th>
          <td><Tag tone={TONES[stage]}>{t(`splitKey.stage.${stage}`)}</Tag></td>
          <td>{lifetimeText(split.signing.epochs ?? split.summary)}</td>
        </tr>
      {/each}
    </Table>

    {#if unfinished.length > 0}
      <Table label={t("splitKey.tables")} columns={[t("splitKey.operator"), t("splitKey.tables")]}>
        {#each cluster.seats as seat (seat.number)}
          {const copies = $derived(copiesOf(seat.number))}
          {const percent = $derived(copies.reduce((sum, copy) => sum + copy.table_percent, 0) / unfinished.length)}
          <tr>
            <th scope="row">{operatorTitle(seat)}</th>
            <td>
              {#if copies.length === 0}
                {t("splitKey.notAccepted")}
              {:else if copies.some(({ cannot_store }) => cannot_store)}
                {t("splitKey.cannotStore")}
              {:else}
                <progress aria-label={operatorTitle(seat)} max="100" value={percent}></progress>
                {t("splitKey.percent", { percent: Math.floor(percent) })}
              {/if}
            </td>
          </tr>
        {/each}
      </Table>
      <p class="muted">{t("splitKey.carriesOn")}</p>
    {/if}

    {#if view.last_trial !== null}
      {const trial = $derived(view.last_trial)}
      <div>
        <p>{t(trial.can_sign ? "splitKey.trial.good" : "splitKey.trial.bad", { ago: ago(trial.at_ms, node.nowMs) })}</p>
        {#each cluster.seats as seat (seat.number)}
          {const problem = $derived(trialProblem(trial, seat.number, operatorTitle(seat), node.minuteMs))}
          {#if problem !== null}<p class="muted">{problem}</p>{/if}
        {/each}
      </div>
    {/if}
    {@render children?.()}
  </div>
</Card>

<style>
  progress {
    vertical-align: middle;
    accent-color: var(--accent);
  }
</style>
