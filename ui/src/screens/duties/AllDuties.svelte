<script lang="ts">
  import type { DutyRecord } from "$api";

  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import Table from "../../components/Table.svelte";
  import { when } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { type DutiesRoute, dutiesOf, href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { markOf, worstDelay } from "../../model/chain";
  import { Query } from "../../model/query.svelte";
  import { dutyKind, markWord } from "../../model/words";

  /** Latest duties of all committees in one list. */
  let { route }: { route: DutiesRoute } = $props();
  const ROWS = 100;
  const { backend, node, router } = useApp();
  const answers = new Query(backend, "duties");
  const slot = $derived(node.view?.slot);

  function ask(): void {
    void answers.ask({ cluster: null, validator: null, only_misses: route.misses, before: null, limit: ROWS });
  }
  $effect(() => {
    void slot;
    ask();
  });

  /** Opens the timeline of its committee at this duty. */
  function link({ cluster, slot: of, kind }: DutyRecord): string {
    return href(dutiesOf(cluster, { duty: { slot: of, kind }, misses: route.misses }));
  }

  function signers(duty: DutyRecord): string {
    const seats = node.cluster(duty.cluster)?.seats ?? [];
    return seats
      .filter(({ number }) => duty.signers.includes(number))
      .map((seat) => seat.registry_number ?? seat.number)
      .join(", ");
  }
</script>

<Head title={t("nav.duties")} sentence={t("duties.ofCommittees")}>
  <Segmented
    legend={t("duties.show")}
    value={route.misses ? "misses" : "all"}
    options={[
      { value: "all", label: t("duties.all") },
      { value: "misses", label: t("duties.onlyMisses") },
    ]}
    onchange={(value) => {
      router.replace({ ...route, misses: value === "misses" });
    }}
  />
</Head>
<ErrorCard error={answers.error} onretry={ask} />
{#if answers.latest === null}
  {#if answers.error === null}<Skeleton rows={5} />{/if}
{:else if answers.latest.duties.length === 0}
  <Card><p>{route.misses ? t("duties.noMissesText") : t("strip.empty")}</p></Card>
{:else}
  <Card>
    <Table
      label={t("nav.duties")}
      columns={[t("duties.time"), t("duties.kind"), t("ssvHome.committee"), t("duties.result"), t("duties.signers")]}
    >
      {#each answers.latest.duties as duty, row (row)}
        <tr>
          <td>{when(duty.due_ms, node.minuteMs)}</td>
          <th scope="row"><a href={link(duty)}>{dutyKind(duty.kind)}</a></th>
          <td>{node.cluster(duty.cluster)?.name ?? "–"}</td>
          <td>{markWord(markOf(duty), worstDelay(duty))}</td>
          <td>{signers(duty)}</td>
        </tr>
      {/each}
    </Table>
  </Card>
{/if}
