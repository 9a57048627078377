<script lang="ts">
  import type { Forming } from "$api";

  import Confirmation from "../../components/Confirmation.svelte";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { FormingModel } from "../../model/forming.svelte";
  import Risk from "../shared/Risk.svelte";
  import ChangeFacts from "./ChangeFacts.svelte";
  import PlanFacts from "./PlanFacts.svelte";
  import WaitingNodes from "./WaitingNodes.svelte";
  import { owesAnswer } from "./words";
  import Words from "./Words.svelte";
  import WordsAnswer from "./WordsAnswer.svelte";

  /**
   * Shows a cluster's plan, and the words derived from its hash. The operators read the words to each other to make
   * sure that they all have the same plan, and each confirms that they match.
   */
  let { forming, model }: { forming: Forming; model: FormingModel } = $props();

  const { ownComputers } = useApp();

  /** How many other operators have yet to confirm. Those added by node record (`named`) don't compare words. */
  const unconfirmedCount = $derived(
    forming.seats.filter((seat) => seat.number !== forming.me && !seat.named && !seat.agreed).length,
  );
  const change = $derived(forming.change);

  /** Whether a new operator is joining a cluster with real money, so that everyone must have spoken with them. */
  const needsContact = $derived(change?.needs_contact ?? false);
  let hasSpoken = $state(false);

  async function agree(): Promise<void> {
    const isOwnGuest = forming.me !== 1 && ownComputers.count > 1;
    const request = { definition_hash: forming.definition_hash ?? "", knows_newcomer: hasSpoken };
    // As on the command line, an own computer is ready right away. That saves the user another visit to each one.
    if ((await model.act("agree", request)) && isOwnGuest) await model.act("set_ready", { ready: true });
  }
</script>

<div class="stack gap-2">
  <Words words={forming.words} />
  <!--
    There are twelve words instead of six if some node didn't add randomness to the plan: either an operator was added
    by node record, or the plan was made outside Hearth (`forming.record` is set).
  -->
  {#if forming.words.length > 6}
    <p class="small muted">
      {forming.record === null ? t("confirmWords.twelveNamed") : t("confirmWords.twelveElsewhere")}
    </p>
  {/if}

  <h2>{t("forming.plan")}</h2>
  {#if forming.plan.shared !== undefined}<div class="small"><Risk risk={forming.plan.shared.risk} /></div>{/if}
  {#if change !== null}<div class="small"><ChangeFacts {change} {forming} {model} /></div>{/if}
  <PlanFacts plan={forming.plan} isChange={change !== null} />
  {#if forming.record !== null}<p>{forming.signed ? t("confirmWords.signed") : t("confirmWords.unsigned")}</p>{/if}

  {#if owesAnswer(forming)}
    <WordsAnswer disabled={model.busy || (needsContact && !hasSpoken)} onmatch={() => void agree()}>
      {#if needsContact}<Confirmation text={t("keyChange.contact")} bind:checked={hasSpoken} />{/if}
      {#if ownComputers.count > 1}<WaitingNodes />{/if}
    </WordsAnswer>
  {:else}
    {const waitingText = $derived(ownComputers.company === "own" ? "confirmWords.waitingOwn" : "confirmWords.waiting")}
    <div class="stack gap-2 sticks">
      <p role="status"><strong>{count(waitingText, unconfirmedCount)}</strong></p>
      {#if ownComputers.count > 1}<WaitingNodes />{/if}
    </div>
  {/if}
</div>

<style>
  h2 {
    margin-top: var(--space-1);
    font-size: var(--size-3);
  }
  p {
    max-width: none;
  }
</style>
