<script lang="ts">
  import type { ClusterView, DutyRecord, OperatorAccount } from "$api";

  import ErrorCard from "../../components/ErrorCard.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { span } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { unreachable } from "../../lib/unreachable";
  import { useApp } from "../../model/app.svelte";
  import { endOf, momentsOf, type Moment } from "../../model/explained";
  import { Query } from "../../model/query.svelte";
  import { operatorTitle } from "../../model/words";

  /**
   * Explains a missed duty. The node asks every operator when it reached each stage of the duty, and each gets a row on
   * a common time axis. An operator's `account` is its answer, which has the kind "told" if it includes those times.
   */
  let { duty, cluster }: { duty: DutyRecord; cluster: ClusterView } = $props();

  const explainQuery = new Query(useApp().backend, "explain_duty");

  const id = $derived(duty.cluster);
  const slot = $derived(duty.slot);
  const kind = $derived(duty.kind);

  // Each request goes out to all operators. Using the derived values means that it's only repeated for another duty.
  $effect(() => {
    void explainQuery.ask({ cluster: id, slot, kind });
  });

  const reply = $derived(explainQuery.answer.kind === "done" ? explainQuery.answer.reply : null);

  /** The length of the time axis. */
  const axisEndMs = $derived(endOf(reply?.operators ?? []));
  const seatsByNumber = $derived(new Map(cluster.seats.map((seat) => [seat.number, seat])));

  function describeMoment({ stage, atMs }: Moment): string {
    const words = { span: span(atMs) };
    switch (stage) {
      case "fetch":
        return t("explained.fetch", words);
      case "agree":
        return t("explained.agree", words);
      case "sign":
        return t("explained.sign", words);
      case "collect":
        return t("explained.collect", words);
      case "submit":
        return t("explained.submit", words);
      default:
        return unreachable(stage);
    }
  }

  function describeAccount({ number, account }: OperatorAccount): string {
    switch (account.kind) {
      case "told": {
        const words = momentsOf(account.trace).map(describeMoment);
        return words.length === 0 ? t("explained.nothing") : words.join(" · ");
      }
      case "unsupported":
        return seatsByNumber.get(number)?.client === "charon" ? t("explained.charon") : t("explained.older");
      case "silent":
        return t("explained.silent");
      case "offline":
        return t("explained.offline");
      default:
        return unreachable(account);
    }
  }
</script>

<section>
  <h3>{t("explained.title")}</h3>
  {#if explainQuery.error !== null}
    <ErrorCard error={explainQuery.error} />
  {:else if reply === null}
    <Skeleton rows={cluster.seats.length} />
  {:else}
    {#if reply.cause !== null}<p class="cause">{reply.cause.sentence}</p>{/if}
    <ol>
      {#each reply.operators as operator (operator.number)}
        {const seat = $derived(seatsByNumber.get(operator.number))}
        <li class={{ blamed: operator.number === reply.cause?.operator }}>
          <span class="name">
            {seat === undefined ? t("seat.numbered", { number: operator.number }) : operatorTitle(seat)}
          </span>
          {#if operator.account.kind === "told"}
            <span class="track" aria-hidden="true">
              {#each momentsOf(operator.account.trace) as { stage, atMs } (stage)}
                <span class="moment" style:inset-inline-start="{(100 * atMs) / axisEndMs}%"></span>
              {/each}
            </span>
          {/if}
          <span class="small muted">{describeAccount(operator)}</span>
        </li>
      {/each}
    </ol>
    {#if reply.off}
      <p class="small">
        {t("explained.off")}
        <a href={href({ name: "settings", tab: "privacy", part: "explain" })}>{t("explained.openSettings")}</a>
      </p>
    {/if}
  {/if}
</section>

<style>
  section,
  ol {
    display: grid;
    gap: var(--space-2);
  }
  .cause {
    font-weight: 600;
  }
  li {
    display: grid;
    grid-template-columns: 6rem minmax(0, 1fr);
    align-items: center;
    gap: 0 var(--space-3);
  }
  .name {
    overflow-wrap: anywhere;
  }
  .blamed .name {
    font-weight: 600;
  }
  li .small {
    grid-column: 2;
  }
  .track {
    position: relative;
    height: 0.5rem;
    margin-inline-end: 0.5rem;
    border-radius: var(--radius-pill);
    background: var(--surface-2);
  }
  .moment {
    position: absolute;
    top: 0;
    width: 0.5rem;
    height: 0.5rem;
    border-radius: var(--radius-pill);
    background: var(--ok);
  }
  .blamed .moment {
    background: var(--warn);
  }
</style>
