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

  /**
   * Offers the ways to pay a cluster's next deposit, once the pre-deposit checklist is complete (`ready`).
   *
   * To prevent duplicate deposits, operators announce to each other that they're making one. If another operator has
   * done so, the user has to confirm that they've called that operator before they can pay.
   */
  let {
    cluster,
    ready,
    isOwner,
    onorder,
  }: {
    cluster: ClusterView;
    ready: boolean;
    /** Whether the withdrawal address is the user's. */
    isOwner: boolean;
    onorder: (order: DepositOrder) => void;
  } = $props();

  const app = useApp();
  const announceQuery = new Query(app.backend, "announce_deposit");
  const announced = $derived(announcements(cluster));
  const pending = $derived(pendingDeposits(app.node.view, app.validators.all, cluster.id));
  const isAnnouncedByOther = $derived(announced.others.length > 0);
  const ownSeats = $derived(app.ownComputers.seats.inCluster(cluster));
  /** Whether the user began the announced deposit themselves, on another of their computers. */
  const isFromOwnComputer = $derived(announced.others.every(({ word }) => ownSeats.includes(word.seat)));
  let hasCalled = $state(false);

  const formatTime = (ms: number): string => when(ms, app.node.nowMs);
</script>

<div class="stack">
  {#if isAnnouncedByOther}
    <div role="alert">
      {#each announced.others as { name, word: announcement } (announcement.seat)}
        <p>
          <strong>
            {t(announcement.made ? "deposit.otherMade" : "deposit.otherMakes", {
              name,
              at: formatTime(announcement.at_ms),
            })}
          </strong>
        </p>
      {/each}
      <p>{t(isFromOwnComputer ? "deposit.call.own" : "deposit.call")}</p>
    </div>
  {/if}
  {#if announced.mine !== null && pending.length === 0}
    <p role="status">{t("deposit.announced", { at: formatTime(announced.mine.at_ms) })}</p>
    <div>
      <Button onclick={() => void announceQuery.ask({ cluster: cluster.id, progress: "not_made" })}>
        {t("deposit.takeBack")}
      </Button>
    </div>
    <ErrorCard error={announceQuery.error} />
  {/if}
  {#if ready}
    {#if isAnnouncedByOther}<Confirmation
        text={t(isFromOwnComputer ? "deposit.called.own" : "deposit.called")}
        bind:checked={hasCalled}
      />{/if}
    {#key JSON.stringify(cluster.deposit.step)}
      <Payment
        cluster={cluster.id}
        {pending}
        {isOwner}
        isFirst={cluster.deposit.step.kind === "first"}
        disabled={isAnnouncedByOther && !hasCalled}
        onchoose={(chosen) => {
          onorder({ ...chosen, anyway: isAnnouncedByOther });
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
