<script lang="ts">
  import type { Committee } from "$api";

  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import Words from "../forming/Words.svelte";
  import WordsAnswer from "../forming/WordsAnswer.svelte";
  import Terms from "./Terms.svelte";

  /**
   * The setup step in which the owner of an SSV committee and an invited friend read words to each other, to check that
   * they have the same plan. Each friend has different words, so the owner compares them one friend at a time.
   */
  let { committee }: { committee: Committee } = $props();

  const { committee: model } = useApp();

  /** The seat whose words are shown. It's remembered so that a friend who joins during a call doesn't replace them. */
  let shownSeatNumber = $state<number>();
  const unconfirmedSeats = $derived(committee.seats.filter(({ words }) => words.length > 0));
  const seat = $derived(unconfirmedSeats.find(({ number }) => number === shownSeatNumber) ?? unconfirmedSeats[0]);
  $effect(() => {
    if (seat !== undefined) shownSeatNumber = seat.number;
  });
</script>

{#if seat !== undefined}
  {const { number, name, words } = $derived(seat)}
  {#key words.join()}
    <div class="stack gap-2">
      <h2>{t("committee.wordsWith", { name: committee.invited_by ?? name })}</h2>
      <Words {words} />
      <h2>{t("forming.plan")}</h2>
      <Terms terms={committee.terms} />
      <WordsAnswer
        disabled={model.busy}
        onmatch={() => void model.act({ action: "confirm_words", seat: number, words })}
      />
    </div>
  {/key}
  {#each unconfirmedSeats.filter((other) => other !== seat) as other (other.number)}
    <div>
      <Button small onclick={() => (shownSeatNumber = other.number)}>
        {t("committee.wordsWith", { name: other.name })}
      </Button>
    </div>
  {/each}
{/if}

<style>
  h2 {
    font-size: var(--size-3);
  }
  h2:not(:first-child) {
    margin-top: var(--space-1);
  }
</style>
