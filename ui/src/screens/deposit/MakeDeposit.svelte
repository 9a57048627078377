<script lang="ts">
  import type { ClusterView } from "$api";

  import Button from "../../components/Button.svelte";
  import Confirmation from "../../components/Confirmation.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { when } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import type { DepositOrder } from "../stake/order.svelte";
  import Requests from "../stake/Requests.svelte";
  import { announcements, pendingDeposits } from "./deposit";
  import Payment from "./Payment.svelte";

  /** Next deposit of a cluster, with the announcements of its operators. */
  let { cluster, ready, onorder }: { cluster: ClusterView; ready: boolean; onorder: (order: DepositOrder) => void } =
    $props();
  const app = useApp();
  const announce = new Query(app.backend, "announce_deposit");
  const words = $derived(announcements(cluster));
  const pending = $derived(pendingDeposits(app.node.view, app.validators.all, cluster.id));
  const isAnnounced = $derived(words.others.length > 0);
  let confirmed = $state(false);

  const at = (ms: number): string => when(ms, app.node.nowMs);
</script>

<div class="stack">
  {#if isAnnounced}
    <div role="alert">
      {#each words.others as { name, word } (word.seat)}
        <p>
          <strong>{t(word.made ? "deposit.otherMade" : "deposit.otherMakes", { name, at: at(word.at_ms) })}</strong>
        </p>
      {/each}
      <p>{t("deposit.call")}</p>
    </div>
  {/if}
  {#if words.mine !== null && pending.length === 0}
    <p role="status">{t("deposit.announced", { at: at(words.mine.at_ms) })}</p>
    <div>
      <Button onclick={() => void announce.ask({ cluster: cluster.id, progress: "not_made" })}>
        {t("deposit.takeBack")}
      </Button>
    </div>
    <ErrorCard error={announce.error} />
  {/if}
  {#if ready}
    {#if isAnnounced}<Confirmation text={t("deposit.called")} bind:checked={confirmed} />{/if}
    {#key JSON.stringify(cluster.deposit.step)}
      <Payment
        cluster={cluster.id}
        {pending}
        disabled={isAnnounced && !confirmed}
        onchoose={(chosen) => {
          onorder({ ...chosen, anyway: isAnnounced });
        }}
      />
    {/key}
  {:else}
    {#if pending.length > 0}<Requests requests={pending} />{/if}
    <p role="status">{t("deposit.locked")}</p>
  {/if}
</div>

<style>
  p {
    max-width: 46rem;
  }
</style>
