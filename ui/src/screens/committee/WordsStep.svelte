<script lang="ts">
  import type { Committee } from "$api";

  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import Words from "../forming/Words.svelte";
  import WordsAnswer from "../forming/WordsAnswer.svelte";
  import Terms from "./Terms.svelte";

  /** Words of the owner and one friend. Each friend has other words. */
  let { committee }: { committee: Committee } = $props();
  const { committee: model } = useApp();
  /** Seat on the screen. A friend who arrives during a call must not replace its words. */
  let shown = $state<number>();
  const open = $derived(committee.seats.filter(({ words }) => words.length > 0));
  const seat = $derived(open.find(({ number }) => number === shown) ?? open[0]);
  $effect(() => {
    if (seat !== undefined) shown = seat.number;
  });
</script>

{#if seat !== undefined}
  {@const { number, name, words } = seat}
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
  {#each open.filter((other) => other !== seat) as other (other.number)}
    <div>
      <Button small onclick={() => (shown = other.number)}>{t("committee.wordsWith", { name: other.name })}</Button>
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
