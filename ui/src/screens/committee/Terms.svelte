<script lang="ts">
  import type { CommitteeTerms } from "$api";

  import Disclosure from "../../components/Disclosure.svelte";
  import Facts from "../../components/Facts.svelte";
  import { count, t } from "../../lib/messages";
  import { stakesIn } from "../../model/currency";
  import { needed } from "../forming/plan";
  import RiskList from "../forming/RiskList.svelte";
  import { committeeRiskFacts } from "../forming/risks";
  import RealMoney from "../RealMoney.svelte";

  /** Shows the plan of an SSV committee, which the user and their friends all agree to, along with its risks. */
  let { terms }: { terms: CommitteeTerms } = $props();

  const { network, seats, account, withdrawal_address: address } = $derived(terms);
  const isMainnet = $derived(network === "mainnet");
  const professionalCount = $derived(seats.filter((kind) => kind === "professional").length);
  const threshold = $derived(needed(seats.length));
  const stake = $derived(count("committee.stake", terms.validators, { amount: terms.amount_eth }));
  const facts = $derived([
    { term: t("plan.network"), value: t(isMainnet ? "forming.realMoney" : "forming.testMoney", { network }) },
    { term: t("forming.stake"), value: stake },
    ...(terms.compounding ? [{ term: t("plan.kind"), value: t("plan.compounds", stakesIn(network)) }] : []),
    { term: t("forming.withdrawal"), gloss: t("gloss.withdrawalAddress"), value: address, note: t("forming.owner") },
    { term: t("committee.payer"), value: account },
  ]);
</script>

<div class="stack gap-2">
  <RealMoney test={!isMainnet} />
  <p class="small">{count("committee.terms", professionalCount, { seats: seats.length, needed: threshold })}</p>
  <Facts layout="rows" {facts} />
  <div class="small">
    <Disclosure title={t("risk.title")}><RiskList compact facts={committeeRiskFacts(terms)} /></Disclosure>
  </div>
</div>

<style>
  p {
    max-width: none;
  }
</style>
