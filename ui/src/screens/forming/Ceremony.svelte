<script lang="ts">
  import type { Forming } from "$api";

  import Card from "../../components/Card.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { seatName, stepWord } from "./words";

  /** Shows the steps of a running key ceremony (DKG), and which operators it's waiting for. */
  let { forming }: { forming: Forming } = $props();

  const { ownComputers } = useApp();

  const STEPS = [0, 1, 2, 3, 4, 5, 6] as const;
  const SAVING_STEP = 6;
  const step = $derived(forming.step ?? 0);

  /** The operators who haven't reached this node's step. One that isn't connected has no step, and counts as behind. */
  const laggingNames = $derived(
    forming.seats
      .filter((seat) => seat.number !== forming.me && (seat.step ?? -1) < step)
      .map((seat) => seatName(seat, forming.me)),
  );
</script>

<Card>
  <div class="stack gap-4">
    <p><strong>{ownComputers.t("ceremony.keepOpen")}</strong></p>
    <ol class="stack gap-2">
      {#each STEPS as listedStep (listedStep)}
        <li
          class={listedStep < step ? "done" : listedStep === step ? "now" : "later"}
          aria-current={listedStep === step ? "step" : undefined}
        >
          <span aria-hidden="true">{listedStep < step ? "✓" : listedStep + 1}</span>
          {stepWord(listedStep, forming.plan.split.length > 0)}
          <span class="aside">{listedStep < step ? t("ceremony.done") : ""}</span>
        </li>
      {/each}
    </ol>
    <p role="status" class="muted">
      {#if forming.saving !== null && step === SAVING_STEP}
        {t("ceremony.saving", { done: forming.saving[0], total: forming.saving[1] })}
      {:else if laggingNames.length > 0}
        {t("ceremony.waitingFor", { names: laggingNames.join(", ") })}
      {:else}
        {ownComputers.t("ceremony.together")}
      {/if}
    </p>
  </div>
</Card>

<style>
  li {
    display: flex;
    align-items: center;
    gap: var(--space-3);
    color: var(--text-muted);
  }
  li > span:first-child {
    display: grid;
    flex: none;
    place-items: center;
    width: 1.75rem;
    height: 1.75rem;
    border: 1px solid var(--border-strong);
    border-radius: 50%;
    font-size: var(--size-1);
    font-weight: 600;
  }
  .done > span:first-child {
    border-color: transparent;
    background: var(--ok-soft);
    color: var(--ok);
  }
  .now {
    color: var(--text);
    font-weight: 600;
  }
  .now > span:first-child {
    border-color: var(--accent);
    background: var(--accent-soft);
    color: var(--text);
  }
</style>
