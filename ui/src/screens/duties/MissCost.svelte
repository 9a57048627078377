<script lang="ts">
  import type { DutyRecord, MissCost } from "$api";

  import { t } from "../../lib/messages";
  import { estimate } from "../../lib/money";
  import { useApp } from "../../model/app.svelte";
  import { familyOf } from "../../model/timeline";

  /** Cost of a missed duty. Without an amount, it is a sentence about its size. */
  let { duty }: { duty: DutyRecord } = $props();
  const { node } = useApp();
  const coin = $derived(node.view?.network?.coin ?? null);
  const miss = $derived(node.cluster(duty.cluster)?.earnings.miss ?? null);

  /** Validators whose duty was missed. */
  const missed = $derived(
    duty.on_chain === null ? duty.validator_count : duty.on_chain.delays.filter((delay) => delay === null).length,
  );

  function cost({ attestation, block, sync_message }: MissCost): bigint | null {
    if (duty.kind === "proposer") return BigInt(block);
    if (duty.kind === "attester") return BigInt(attestation) * BigInt(Math.max(1, missed));
    return duty.kind === "sync_message" ? BigInt(sync_message) * BigInt(Math.max(1, missed)) : null;
  }
  const gwei = $derived(miss === null ? null : cost(miss));
</script>

<p class="small">
  {#if node.view?.node.lacks_finality === true}
    {t("outcome.leak")}
  {:else if gwei !== null && coin !== null}
    {t("earnings.missCost", { amount: estimate(gwei, coin) })}
  {:else}
    {familyOf(duty.kind) === "propose" ? t("outcome.costBlock") : t("outcome.cost")}
  {/if}
</p>
