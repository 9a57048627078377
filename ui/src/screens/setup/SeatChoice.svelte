<script lang="ts">
  import { MAX_PRACTICE_OPERATORS } from "$api";

  import Button from "../../components/Button.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { ALL_TAKERS } from "../../model/own-computers.svelte";
  import { fitTakers, OWN_OR_FRIEND, SIZES, takersAt } from "./seats";

  type Props = {
    /** Whether to offer only the user's own computers and friends, and no professionals. */
    ownOrFriends?: boolean;
    offersCharon?: boolean;
    /** The number of seats. Bind this if a form keeps it, as in `bind:size={input.draft.size}`. */
    size?: string | undefined;
  };

  /** Asks for a cluster's size and who takes each seat. The choice is saved as a draft, in `app.ownComputers`. */
  let { ownOrFriends = false, offersCharon = true, size = $bindable() }: Props = $props();

  const app = useApp();
  const { ownComputers } = app;
  const isPractice = $derived(app.node.view?.node.practice === true);
  const sizes = $derived(SIZES.filter((one) => !isPractice || one <= MAX_PRACTICE_OPERATORS).map(String));
  const allowed = $derived(
    ownOrFriends ? OWN_OR_FRIEND : ALL_TAKERS.filter((taker) => offersCharon || taker !== "charon"),
  );
  const seats = $derived(fitTakers(ownComputers.takers, size === undefined ? undefined : Number(size), allowed));
  app.frame.preview(() => seats.map((kind) => ({ kind })));

  // The draft may come from a form with another size or other choices. Which choices exist depends on the node.
  $effect(() => {
    const { takers } = ownComputers;
    const isSaved = takers.length === seats.length && takers.every((taker, position) => taker === seats[position]);
    if (app.node.view !== null && !isSaved) ownComputers.takers = seats;
  });

  function resize(chosen: string): void {
    ownComputers.takers = fitTakers(ownComputers.takers, Number(chosen), allowed);
    if (size !== undefined) size = chosen;
  }
</script>

<div class="stack gap-2">
  <div class="row size">
    <strong>{t("seats.title")}</strong>
    <Segmented
      legend={t("seats.title")}
      options={sizes.map((value) => ({ value, label: value }))}
      value={String(seats.length)}
      onchange={resize}
    />
    <Button
      small
      onclick={() => {
        ownComputers.takers = seats.map((_, position) => (position === 0 ? "me" : "own"));
      }}
    >
      {t("seatPlan.allOwn")}
    </Button>
  </div>
  {#each seats as taker, position (position)}
    {const legend = $derived(t("seatPlan.seat", { number: position + 1 }))}
    <div class="row">
      <strong>{legend}</strong>
      <Segmented
        {legend}
        options={takersAt(position, allowed).map((value) => ({ value, label: t(`seatPlan.kind.${value}`) }))}
        value={taker}
        onchange={(chosen) => {
          ownComputers.takers = seats.with(position, chosen);
        }}
      />
    </div>
  {/each}
</div>

<style>
  strong {
    min-width: 4rem;
  }
  .size {
    margin-bottom: var(--space-2);
  }
</style>
