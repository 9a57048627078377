<script lang="ts">
  import type { ClusterView, OperatorStatus } from "$api";

  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { operatorName, operatorTitle } from "../../model/words";
  import { backupOf, lockWord, needsConfirmation } from "./deposit";

  /** Operators whose nodes do not prove the same cluster, or a tested backup. The owner confirms what a node cannot report. */
  let { cluster, about }: { cluster: ClusterView; about: "lock" | "backup" } = $props();
  const confirm = new Query(useApp().backend, "confirm_operator");
  const stateOf = (seat: OperatorStatus): string => (about === "lock" ? seat.lock : backupOf(seat));
  const open = $derived(cluster.seats.filter((seat) => !seat.me && !["proven", "tested"].includes(stateOf(seat))));

  function send({ number }: OperatorStatus, confirmed: boolean): void {
    void confirm.ask({ cluster: cluster.id, seat: number, confirmed, ...(about === "backup" ? { backup: true } : {}) });
  }
</script>

{#each open as seat (seat.number)}
  {@const [name, backup] = [operatorTitle(seat), backupOf(seat)] as const}
  {@const statement = t(about === "lock" ? "lock.confirm" : "deposit.hasBackup", { name })}
  <div class="row">
    <p>
      <strong>{name}</strong>
      {about === "lock" || backup === "tested"
        ? lockWord(seat)
        : t(`backup.state.${backup}`, { name: operatorName(seat) })}
    </p>
    {#if about === "lock" ? needsConfirmation(seat) : backup === "not_reported"}
      <Button
        small
        onclick={() => {
          send(seat, true);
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
          send(seat, false);
        }}
      >
        {t("undo")}
      </Button>
    {/if}
  </div>
{/each}
<ErrorCard error={confirm.error} />
