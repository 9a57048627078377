<script lang="ts">
  import type { StakeOffer } from "$api";

  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";

  /** Transactions for a validator. An impossible one has its reason in place of its purpose. */
  let { offers, onchoose }: { offers: readonly StakeOffer[]; onchoose: (offer: StakeOffer) => void } = $props();
  const id = $props.id();
</script>

<ul class="stack">
  {#each offers as offer (offer.kind)}
    {@const { kind, refusal } = offer}
    {#if kind !== "deposit"}
      <li>
        <Button
          small
          disabled={refusal !== null}
          describedby="{id}-{kind}"
          onclick={() => {
            onchoose(offer);
          }}
        >
          {t(`stake.action.${kind}`)}…
        </Button>
        <p id="{id}-{kind}" class={{ muted: refusal !== null }}>{refusal ?? t(`stake.purpose.${kind}`)}</p>
      </li>
    {/if}
  {/each}
</ul>

<style>
  li {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: var(--space-1) var(--space-4);
  }
  li > :global(button) {
    flex: 0 1 13rem;
  }
  p {
    flex: 1 1 16rem;
    min-width: 0;
    overflow-wrap: anywhere;
  }
</style>
