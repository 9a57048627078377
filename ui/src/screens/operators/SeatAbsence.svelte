<script lang="ts">
  import type { ClusterView, OperatorStatus } from "$api";

  import { t } from "../../lib/messages";
  import { absenceSentence } from "../../model/absences";

  /** Shows an operator's planned downtime, and whether this node has notified them that their node is offline. */
  let { cluster, seat, nowMs }: { cluster: ClusterView; seat: OperatorStatus; nowMs: number } = $props();
  const { current, informed } = $derived(cluster.absences);
  const seatAbsences = $derived(
    current.filter(({ operator, until_ms: untilMs }) => operator === seat.number && nowMs < untilMs),
  );
</script>

{#each seatAbsences as absence (`${absence.reason} ${absence.from_ms}`)}<p class="small">
    {absenceSentence(absence, nowMs)}
  </p>{/each}
{#if informed.includes(seat.number)}<p class="small">{t("absence.informed")}</p>{/if}
