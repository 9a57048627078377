<script lang="ts">
  import type { Forming } from "$api";

  import Card from "../../components/Card.svelte";
  import Confirmation from "../../components/Confirmation.svelte";
  import { count, t } from "../../lib/messages";
  import type { FormingModel } from "../../model/forming.svelte";
  import Risk from "../shared/Risk.svelte";
  import PlanFacts from "./PlanFacts.svelte";
  import Words from "./Words.svelte";
  import WordsAnswer from "./WordsAnswer.svelte";

  /** Comparison of the words, which confirm that all operators have the same plan. */
  let { forming, model }: { forming: Forming; model: FormingModel } = $props();
  const mine = $derived(forming.seats.find((seat) => seat.number === forming.me));
  const others = $derived(
    forming.seats.filter((seat) => seat.number !== forming.me && !seat.named && !seat.agreed).length,
  );
  const needsContact = $derived(forming.change?.needs_contact ?? false);
  let hasSpoken = $state(false);
</script>

<Card>
  <div class="stack gap-4">
    {#if forming.plan.shared !== undefined}<Risk risk={forming.plan.shared.risk} />{/if}
    <p>{t("confirmWords.text")}</p>
    <Words words={forming.words} />
    {#if mine?.agreed === true}
      <p role="status"><strong>{count("confirmWords.waiting", others)}</strong></p>
    {:else}
      {#if needsContact}<Confirmation text={t("keyChange.contact")} bind:checked={hasSpoken} />{/if}
      <WordsAnswer
        disabled={model.busy || (needsContact && !hasSpoken)}
        onmatch={() => {
          void model.act("agree", { definition_hash: forming.definition_hash ?? "", knows_newcomer: hasSpoken });
        }}
      />
    {/if}
    {#if forming.words.length > 6}<p>
        {forming.record === null ? t("confirmWords.twelveNamed") : t("confirmWords.twelveElsewhere")}
      </p>{/if}
    <p class="muted small">{t("confirmWords.noSecret")}</p>
    {#if forming.record !== null}<p>{forming.signed ? t("confirmWords.signed") : t("confirmWords.unsigned")}</p>{/if}
    <h2>{t("forming.plan")}</h2>
    <PlanFacts plan={forming.plan} isChange={(forming.change ?? null) !== null} />
  </div>
</Card>

<style>
  h2 {
    font-size: var(--size-3);
  }
  p {
    max-width: 46rem;
  }
</style>
