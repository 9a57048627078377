<script lang="ts">
  import type { ClusterView, OperatorStatus } from "$api";

  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { operatorTitle } from "../../model/words";
  import { backupWord, lockWord, needsConfirmation } from "./deposit";

  /**
   * Part of the pre-deposit checklist. Lists the other operators whose nodes haven't shown that they have the same
   * cluster lock, or a tested backup, depending on `about`. If a node can't report this, the user can confirm it on
   * that operator's behalf, and can undo the confirmation.
   */
  let { cluster, about }: { cluster: ClusterView; about: "lock" | "backup" } = $props();

  const { backend, ownComputers } = useApp();
  const confirmQuery = new Query(backend, "confirm_operator");
  const ownSeats = $derived(ownComputers.seats.inCluster(cluster));
  const lockText = (seat: OperatorStatus): string =>
    ownSeats.includes(seat.number) && needsConfirmation(seat) ? t("lock.state.own") : lockWord(seat);
  const stateOf = (seat: OperatorStatus): string => (about === "lock" ? seat.lock : seat.backup);
  const unprovenSeats = $derived(
    cluster.seats.filter((seat) => !seat.me && !["proven", "tested"].includes(stateOf(seat))),
  );

  function setConfirmed({ number }: OperatorStatus, confirmed: boolean): void {
    void confirmQuery.ask({
      cluster: cluster.id,
      seat: number,
      confirmed,
      ...(about === "backup" ? { backup: true } : {}),
    });
  }
</script>

{#each unprovenSeats as seat (seat.number)}
  {const [name, backup] = $derived([operatorTitle(seat), seat.backup] as const)}
  {const statement = $derived(t(about === "lock" ? "lock.confirm" : "deposit.hasBackup", { name }))}
  <div class="row">
    <p>
      <strong>{t("deposit.nodeOf", { name })}</strong>
      {about === "lock" ? lockText(seat) : backupWord(seat, ownComputers.t)}
    </p>
    {#if about === "lock" ? needsConfirmation(seat) : backup === "not_reported"}
      <Button
        small
        onclick={() => {
          setConfirmed(seat, true);
        }}
      >
        {statement}
      </Button>
    {:else if stateOf(seat) === "confirmed"}
      <Button
        small
        kind="quiet"
        label="{t('undo')}: {statement}"
        onclick={() => {
          setConfirmed(seat, false);
        }}
      >
        {t("undo")}
      </Button>
    {/if}
  </div>
{/each}
<ErrorCard error={confirmQuery.error} />
