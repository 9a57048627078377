<script lang="ts">
  import type { DutyRecord, MissCost } from "$api";

  import { t } from "../../lib/messages";
  import { estimate } from "../../lib/money";
  import { useApp } from "../../model/app.svelte";
  import { hasLostPayload } from "../../model/chain";
  import { familyOf } from "../../model/timeline";

  /** Says what a missed duty cost. If no amount can be estimated, it describes the cost in general terms. */
  let { duty }: { duty: DutyRecord } = $props();

  const { node } = useApp();
  const coin = $derived(node.view?.network?.coin ?? null);
  const costPerMiss = $derived(node.cluster(duty.cluster)?.earnings.miss ?? null);

  /**
   * How many validators missed this duty. A `null` delay means that the chain doesn't have that validator's message.
   */
  const missedCount = $derived(
    duty.on_chain === null ? duty.validator_count : duty.on_chain.delays.filter((delay) => delay === null).length,
  );

  /**
   * Estimates the cost in Gwei from the cost of a single miss. Returns `null` for kinds of duty without an estimate.
   */
  function estimateCost({ attestation, block, sync_message }: MissCost): bigint | null {
    if (duty.kind === "proposer") return BigInt(block);
    if (duty.kind === "attester") return BigInt(attestation) * BigInt(Math.max(1, missedCount));
    return duty.kind === "sync_message" ? BigInt(sync_message) * BigInt(Math.max(1, missedCount)) : null;
  }

  const gwei = $derived(costPerMiss === null ? null : estimateCost(costPerMiss));
</script>

<p class="small">
  {#if hasLostPayload(duty)}
    {t("outcome.costPayload")}
  {:else if node.view?.node.lacks_finality === true}
    {t("outcome.leak")}
  {:else if gwei !== null && coin !== null}
    {t("earnings.missCost", { amount: estimate(gwei, coin) })}
  {:else}
    {familyOf(duty.kind) === "propose" ? t("outcome.costBlock") : t("outcome.cost")}
  {/if}
</p>
