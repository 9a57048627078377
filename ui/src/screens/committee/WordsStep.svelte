<script lang="ts">
  import type { Committee } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import Words from "../forming/Words.svelte";
  import WordsAnswer from "../forming/WordsAnswer.svelte";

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
    <Card title={t("committee.wordsWith", { name: committee.invited_by ?? name })}>
      <div class="stack gap-4">
        <Words {words} />
        <WordsAnswer
          disabled={model.busy}
          onmatch={() => void model.act({ action: "confirm_words", seat: number, words })}
        />
        <p class="muted small">{t("confirmWords.noSecret")}</p>
      </div>
    </Card>
  {/key}
  {#each open.filter((other) => other !== seat) as other (other.number)}
    <div>
      <Button small onclick={() => (shown = other.number)}>{t("committee.wordsWith", { name: other.name })}</Button>
    </div>
  {/each}
{/if}
