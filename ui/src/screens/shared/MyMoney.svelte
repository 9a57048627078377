<script lang="ts">
  import type { SharedStakeView } from "$api";

  import Card from "../../components/Card.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import Figure from "../stake/Figure.svelte";
  import { byProgress, isFunding } from "./offers";
  import Shortfall from "./Shortfall.svelte";
  import { ether, etherChange, namesAt, partOf } from "./words";

  /** The own member's money on Home. An operator who has joined later has none. */
  let { cluster, shared }: { cluster: string; shared: SharedStakeView } = $props();
  const page = $derived(href({ name: "deposit", cluster }));
  const own = $derived(shared.members.find((one) => one.own));
  const awaited = $derived(byProgress(shared).find(({ refusal }) => refusal === null));
  const [main, ...rest] = $derived.by(() => {
    if (own === undefined) return [];
    const paid = { term: t("shared.column.paid"), value: ether(own.paid_wei) };
    const earned = { term: t("shared.column.earned"), value: etherChange(own.earned_wei) };
    const waiting = { term: t("shared.column.waiting"), value: ether(own.waiting_wei) };
    const reserve = own.reserve_wei === null ? [] : [{ term: t("shared.mine.reserve"), value: ether(own.reserve_wei) }];
    if (isFunding(shared)) return [{ term: t("shared.mine.part"), value: partOf(own) }, paid, ...reserve];
    if (own.staked_wei !== "0" || shared.step !== "exited")
      return [{ term: t("shared.mine.stake"), value: ether(own.staked_wei) }, paid, earned, waiting, ...reserve];

    const received = { term: t("shared.mine.received"), value: ether(own.paid_out_wei) };
    return own.waiting_wei === "0"
      ? [received, paid, earned, waiting, ...reserve]
      : [{ ...waiting, term: t("shared.mine.waitingLong") }, paid, earned, received, ...reserve];
  });
</script>

<Card>
  <div class="stack mine">
    {#if shared.shortfall !== undefined}<Shortfall {cluster} shortfall={shared.shortfall} />{/if}
    {#if main === undefined}
      <p><a href={page}>{t("shared.mine.none")}</a></p>
    {:else}
      <a class="figure" href={page}><Figure label={main.term} amount={main.value} /></a>
      <dl>
        {#each rest as { term, value } (term)}<div>
            <dt class="muted">{term}</dt>
            <dd>{value}</dd>
          </div>{/each}
      </dl>
    {/if}
    {#if awaited !== undefined && awaited.needed > 0}
      <p><a href={page}>{t("shared.mine.unsigned")} <span class="name">{namesAt(shared, awaited.missing)}</span></a></p>
    {/if}
  </div>
</Card>

<style>
  .mine {
    align-content: center;
    height: 100%;
  }
  .figure {
    color: var(--text);
    text-decoration: none;
  }
  dl > div {
    display: flex;
    justify-content: space-between;
    gap: var(--space-3);
    padding-block: var(--space-2);
    border-top: 1px solid var(--border);
  }
  dd {
    font-weight: 600;
  }
</style>
