<script lang="ts">
  import type { TrendsReply } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Head from "../../components/Head.svelte";
  import SaveCsv from "../../components/SaveCsv.svelte";
  import Table from "../../components/Table.svelte";
  import { inBatches } from "../../lib/batches";
  import { grouped, when } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { amount, gain } from "../../lib/money";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { percent, permille } from "../../model/chart";
  import { validatorsCsv } from "../../model/csv";
  import { Query } from "../../model/query.svelte";
  import { sorted, validatorRows, type Column, type Order } from "../../model/validator-table";
  import { matchingValidators } from "../../model/validators.svelte";
  import { validatorStageWord } from "../../model/words";
  import OpenRequests from "./OpenRequests.svelte";
  import ValidatorName from "./ValidatorName.svelte";

  /**
   * A searchable, sortable table of one cluster's validators, or of all if `cluster` is `null`. `find` is the initial
   * search text.
   */
  let { cluster, find }: { cluster: string | null; find: string } = $props();
  const PAGE_SIZE = 50;
  const COLUMNS: Column[] = ["name", "index", "state", "balance", "earned", "success"];
  const { backend, node, validators } = useApp();
  let typedSearch = $state<string | null>(null);
  let order = $state.raw<Order>({ by: "index", descending: false });
  let pageOffset = $state(0);
  let trends = $state.raw<TrendsReply[]>([]);

  /**
   * The IDs of the clusters shown. They're joined into a string, so that the effect below only reruns if they change.
   */
  const clusterIds = $derived(
    (node.view?.clusters ?? []).flatMap(({ id }) => (cluster === null || id === cluster ? [id] : [])).join(),
  );
  $effect(() => {
    // Reload the figures every minute.
    void node.minuteMs;
    if (node.stale || clusterIds === "") return;
    // The list is useful without these figures, so errors are ignored.
    const fetchTrends = (id: string) => backend.call("trends", { cluster: id, validators: true }).catch(() => []);
    let isWanted = true;
    void inBatches(clusterIds.split(","), fetchTrends, () => isWanted).then((replies) => {
      if (isWanted) trends = replies.flat();
    });
    return () => {
      isWanted = false;
    };
  });

  const watchQuery = new Query(backend, "watch");
  $effect(() => {
    // Adding and removing nothing just returns the validators that the node watches for comparison.
    if (!node.stale) void watchQuery.ask({ add: [], remove: [] });
  });
  const watched = $derived(watchQuery.latest?.validators ?? []);

  const coin = $derived(node.view?.network?.coin ?? null);
  const allRows = $derived(
    sorted(
      validatorRows(
        validators.all.filter((validator) => cluster === null || validator.cluster === cluster),
        trends,
      ),
      order,
    ),
  );
  const matchingRows = $derived(matchingValidators(allRows, typedSearch ?? find));
  const figuresSinceMs = $derived(Math.min(...trends.map((reply) => reply.validators_since_ms ?? Infinity)));
</script>

<Head title={t("validator.title")} sentence={count("validators", allRows.length, { n: grouped(allRows.length) })}>
  <input
    type="search"
    aria-label={t("validator.search")}
    placeholder={t("validator.searchHint")}
    bind:value={() => typedSearch ?? find, (text) => ([typedSearch, pageOffset] = [text, 0])}
  />
  {#if coin !== null && matchingRows.length > 0}<SaveCsv
      name="validators"
      csv={() => validatorsCsv(matchingRows, coin)}
    />{/if}
</Head>
<Card>
  <div class="stack">
    <OpenRequests />
    {#if matchingRows.length === 0}
      <p role="status">{t("validator.none")}</p>
    {:else}
      <Table label={t("validator.title")}>
        {#snippet head()}
          {#each COLUMNS as by (by)}
            {const sortDirection = $derived(
              order.by !== by ? undefined : order.descending ? "descending" : "ascending",
            )}
            <th scope="col" aria-sort={sortDirection}>
              <button
                type="button"
                onclick={() => ([order, pageOffset] = [{ by, descending: sortDirection === "ascending" }, 0])}
              >
                {t(`validator.${by}`)}
                <span aria-hidden="true">{sortDirection === undefined ? "" : order.descending ? "↓" : "↑"}</span>
              </button>
            </th>
          {/each}
          <th scope="col"><span class="aside">{t("stake.link")}</span></th>
        {/snippet}
        {#each matchingRows.slice(pageOffset, pageOffset + PAGE_SIZE) as { pubkey, index, stage, figures, cluster: clusterId } (pubkey)}
          <tr>
            <th scope="row">
              <ValidatorName {pubkey} />{#if clusterIds.includes(",")}<p class="small muted">
                  {node.cluster(clusterId)?.name}
                </p>{/if}
              {#if node.cluster(clusterId)?.shared !== undefined}<p class="small muted">{t("shared.whole")}</p>{/if}
            </th>
            <td class="number">{index ?? "–"}</td>
            <td>{validatorStageWord(stage)}</td>
            <td class="amount">{figures === null || coin === null ? "–" : amount(figures.balance, coin)}</td>
            <td class="amount">
              {figures === null || figures.earned === null || coin === null ? "–" : gain(figures.earned, coin)}
            </td>
            <td class="amount">{percent(figures === null ? null : permille(figures))}</td>
            <td>
              {#if node.cluster(clusterId)?.for_customers === true}<span class="muted">
                  {t("ssvHome.customer")}
                </span>{:else}
                <a
                  href={href({ name: "stake", validator: pubkey })}
                  aria-label={t("stake.title", { name: validators.nameOf(pubkey) })}
                >
                  {t("stake.link")}
                </a>{/if}
            </td>
          </tr>
        {/each}
      </Table>
    {/if}
    {#if matchingRows.length > PAGE_SIZE}
      <div class="row">
        <Button small disabled={pageOffset === 0} onclick={() => (pageOffset -= PAGE_SIZE)}>{t("setup.back")}</Button>
        <span role="status">
          {t("validator.page", {
            first: grouped(pageOffset + 1),
            last: grouped(Math.min(pageOffset + PAGE_SIZE, matchingRows.length)),
            all: grouped(matchingRows.length),
          })}
        </span>
        <Button
          small
          disabled={pageOffset + PAGE_SIZE >= matchingRows.length}
          onclick={() => (pageOffset += PAGE_SIZE)}
        >
          {t("setup.next")}
        </Button>
      </div>
    {/if}
    {#if watched.length > 0}
      <p class="row">
        {t("stake.watched")}
        {#each watched as { index } (index)}<a class="number" href={href({ name: "stake", validator: index })}>
            {index}
          </a>{/each}
      </p>
    {/if}
    {#if figuresSinceMs !== Infinity}<p class="small muted">
        {t("validator.figures", { since: when(figuresSinceMs, node.minuteMs) })}
      </p>{/if}
  </div>
</Card>

<style>
  th button {
    min-height: 1.5rem;
    padding: 0;
    border: 0;
    background: none;
    text-align: start;
  }
  th:has(.aside) {
    position: relative;
  }
  td.number {
    white-space: nowrap;
  }
  input {
    width: min(15rem, 100%);
  }
</style>
