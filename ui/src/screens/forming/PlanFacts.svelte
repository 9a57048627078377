<script lang="ts">
  import type { ClusterPlan } from "$api";

  import Facts from "../../components/Facts.svelte";
  import HexValue from "../../components/HexValue.svelte";
  import { count, t } from "../../lib/messages";
  import { amountIn, stakesIn } from "../../model/currency";
  import Controller from "../controller/Controller.svelte";
  import Parts from "../shared/Parts.svelte";
  import { rowsOf } from "../shared/planned";
  import OperatorRisks from "./OperatorRisks.svelte";
  import { lidoOf, needed, severalAddresses, splitOf } from "./plan";
  import PlanWarnings from "./PlanWarnings.svelte";

  /** Plan of a cluster, for an operator who is about to agree to it. `warns`: false if the page has the warnings. */
  let { plan, isChange = false, warns = true }: { plan: ClusterPlan; isChange?: boolean; warns?: boolean } = $props();
  /** Addresses whose controller is shown. Each needs several requests to the execution client. */
  const MAX_CONTROLLERS = 4;
  // Consensus can need more operators than the threshold of the key.
  const online = $derived(Math.max(plan.threshold, needed(plan.operators)));
  const several = $derived(severalAddresses(plan));
  const stakes = $derived(stakesIn(plan.network));
  const total = $derived(amountIn(plan.network, String(32_000_000_000n * BigInt(plan.validators))));
  const split = $derived(splitOf(plan));
  const stake = $derived(
    isChange || split.length > 0
      ? "forming.staked"
      : lidoOf(plan.withdrawal_address) === undefined
        ? "forming.stakeText"
        : "lido.stakeText",
  );
  const facts = $derived([
    {
      term: t("plan.network"),
      value: plan.real_money
        ? t("forming.realMoney", { network: plan.network })
        : t("forming.testMoney", { network: plan.network }),
    },
    { term: t("operators.title"), value: t("forming.threshold", { needed: online, operators: plan.operators }) },
    {
      term: t("forming.stake"),
      value: t(plan.shared === undefined ? stake : "shared.planning.stake", {
        validators: count("validators", plan.validators),
        each: plan.compounding ? t("forming.compounds", stakes) : stakes.least,
        total,
      }),
    },
    ...(several.length > 0
      ? []
      : [
          {
            term: t(plan.shared === undefined ? "forming.withdrawal" : "shared.safeAddress"),
            gloss: t("gloss.withdrawalAddress"),
            value: plan.withdrawal_address,
            copy: plan.withdrawal_address,
            note: t(plan.shared === undefined ? "forming.owner" : "shared.sendNothing"),
          },
        ]),
    // A change keeps the fee recipient in force, which may not be that of its lock.
    ...(isChange || plan.shared !== undefined
      ? []
      : [
          {
            term: t("forming.feeRecipient"),
            gloss: t("gloss.feeRecipient"),
            value: plan.fee_recipient,
            copy: plan.fee_recipient,
          },
        ]),
    ...split.map((key) => ({ term: t("sheet.validatorKey"), value: key })),
  ]);
</script>

<div class="stack gap-2">
  {#if warns}<PlanWarnings {plan} />{/if}
  <div class="small"><OperatorRisks operators={plan.operators} threshold={plan.threshold} /></div>
  <Facts layout="rows" {facts} />
  {#if plan.shared !== undefined}
    <Parts members={rowsOf(plan.shared)} own={plan.shared.own_wallet} isWhole={plan.shared.own_wallet !== null} />
  {:else if several.length > 0}
    <div>
      <ul>
        {#each several as { address, validators }, position (address)}
          <li>
            <HexValue value={address} copyAs={t("forming.withdrawal")} />
            {count("validators", validators)}
            {#if position < MAX_CONTROLLERS}<Controller {address} network={plan.network} />{/if}
          </li>
        {/each}
      </ul>
    </div>
  {:else}
    <Controller address={plan.withdrawal_address} network={plan.network} />
  {/if}
</div>

<style>
  ul {
    display: grid;
    gap: var(--space-2);
    margin: var(--space-3) 0 0;
  }
  li {
    overflow-wrap: anywhere;
  }
</style>
