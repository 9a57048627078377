<script lang="ts">
  import type { ClusterPlan } from "$api";

  import Disclosure from "../../components/Disclosure.svelte";
  import Facts from "../../components/Facts.svelte";
  import HexValue from "../../components/HexValue.svelte";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { amountIn, stakesIn } from "../../model/currency";
  import Controller from "../controller/Controller.svelte";
  import Parts from "../shared/Parts.svelte";
  import { rowsOf } from "../shared/planned";
  import { lidoOf, needed, severalAddresses } from "./plan";
  import PlanWarnings from "./PlanWarnings.svelte";
  import RiskList from "./RiskList.svelte";
  import { riskFactsOf } from "./risks";

  /**
   * Shows a cluster's plan to an operator who is about to agree to it. `isChange` is set if the plan changes an
   * existing cluster. Turn off `warns` if the page already shows the plan's warnings and risks.
   */
  let { plan, isChange = false, warns = true }: { plan: ClusterPlan; isChange?: boolean; warns?: boolean } = $props();

  const { ownComputers, newCluster } = useApp();
  const isOrganizer = $derived(ownComputers.count > 1 || newCluster.forming?.me === 1);
  const riskFacts = $derived({ ...riskFactsOf(plan, ownComputers.count, isOrganizer), isChange });

  /**
   * The risks are folded, because the user has read them on an earlier page. There's no such page for a change, or for
   * a plan that was made outside Hearth. A weak threshold is never folded.
   */
  const showsRisks = $derived(
    isChange || (newCluster.forming?.record ?? null) !== null || plan.threshold < needed(plan.operators),
  );

  /** The most withdrawal addresses to look up the owners of. Each takes several requests to the execution client. */
  const MAX_CONTROLLERS = 4;

  // How many operators must be online. Consensus can need more of them than the signing threshold does.
  const neededOnline = $derived(Math.max(plan.threshold, needed(plan.operators)));

  /** The withdrawal addresses if the validators have different ones. Otherwise it's empty. */
  const multipleAddresses = $derived(severalAddresses(plan));
  const stakeRange = $derived(stakesIn(plan.network));
  const total = $derived(amountIn(plan.network, String(32_000_000_000n * BigInt(plan.validators))));
  const splitKeys = $derived(plan.split);
  const stakeMessageKey = $derived.by(() => {
    const isAlreadyStaked = isChange || splitKeys.length > 0;
    if (isAlreadyStaked) return "forming.staked";
    return lidoOf(plan.withdrawal_address) === undefined ? "forming.stakeText" : "lido.stakeText";
  });

  const facts = $derived([
    {
      term: t("plan.network"),
      value: plan.real_money
        ? t("forming.realMoney", { network: plan.network })
        : t("forming.testMoney", { network: plan.network }),
    },
    { term: t("operators.title"), value: t("forming.threshold", { needed: neededOnline, operators: plan.operators }) },
    {
      term: t("forming.stake"),
      value: ownComputers.t(plan.shared === undefined ? stakeMessageKey : "shared.planning.stake", {
        validators: count("validators", plan.validators),
        each: plan.compounding ? t("forming.compounds", stakeRange) : stakeRange.least,
        total,
      }),
      ...(splitKeys.length > 0 && { note: t("forming.noDeposit") }),
    },
    // A changed cluster keeps its current fee recipient, which may differ from the one in its cluster lock.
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
    // This comes last, because the note on who controls it follows.
    ...(multipleAddresses.length > 0
      ? []
      : [
          {
            term: t(plan.shared === undefined ? "forming.withdrawal" : "shared.safeAddress"),
            gloss: t("gloss.withdrawalAddress"),
            value: plan.withdrawal_address,
            copy: plan.withdrawal_address,
            note: ownComputers.t(plan.shared === undefined ? "forming.owner" : "shared.sendNothing"),
          },
        ]),
  ]);
</script>

<div class="stack gap-2">
  {#if warns}<PlanWarnings {plan} />{/if}
  {#if warns && showsRisks}<RiskList compact facts={riskFacts} />{/if}
  <Facts layout="rows" {facts} />
  {#if plan.shared !== undefined}
    <Parts members={rowsOf(plan.shared)} own={plan.shared.own_wallet} isWhole={plan.shared.own_wallet !== null} />
  {:else if multipleAddresses.length > 0}
    <div>
      <ul>
        {#each multipleAddresses as { address, validators }, position (address)}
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
  {#if splitKeys.length > 0}
    <Facts layout="rows" facts={splitKeys.map((key) => ({ term: t("sheet.validatorKey"), value: key }))} />
  {/if}
  {#if warns && !showsRisks}
    <div class="small"><Disclosure title={t("risk.title")}><RiskList compact facts={riskFacts} /></Disclosure></div>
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
