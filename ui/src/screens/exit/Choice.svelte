<script lang="ts">
  import type { ClusterView, ValidatorDetail } from "$api";
  import type { SvelteSet } from "svelte/reactivity";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Copy from "../../components/Copy.svelte";
  import Tag from "../../components/Tag.svelte";
  import { short } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { exitState, isAwaited, isOpen, nameOf } from "./exit";

  /** Lists a cluster's validators with the state of their exits, and lets the operator select which ones to exit. */
  let {
    validators,
    cluster,
    ticked,
  }: {
    validators: readonly ValidatorDetail[];
    cluster: ClusterView;
    /** The public keys of the selected validators. This component modifies the set. */
    ticked: SvelteSet<string>;
  } = $props();

  const id = $props.id();
  const app = useApp();

  /** The validators whose exit this operator can still sign. */
  const selectable = $derived(validators.filter((one) => isOpen(one, cluster.seats)));
  const areAllSelected = $derived(selectable.every(({ pubkey }) => ticked.has(pubkey)));

  function setSelected(pubkey: string, isSelected: boolean): void {
    if (isSelected) ticked.add(pubkey);
    else ticked.delete(pubkey);
  }
</script>

<Card title={t("cluster.validators")}>
  {#snippet aside()}
    {#if selectable.length > 1}
      <Button
        small
        kind="quiet"
        onclick={() => {
          const isSelected = !areAllSelected;
          for (const { pubkey } of selectable) setSelected(pubkey, isSelected);
        }}
      >
        {areAllSelected ? t("exit.chooseNone") : t("exit.chooseAll", { n: selectable.length })}
      </Button>
    {/if}
  {/snippet}
  <ul>
    {#each validators as validator, index (validator.pubkey)}
      {const { pubkey, withdrawal_address: address } = $derived(validator)}
      <li>
        <input
          id="{id}-{index}"
          type="checkbox"
          disabled={!isOpen(validator, cluster.seats)}
          aria-describedby="{id}-{index}-state"
          bind:checked={
            () => ticked.has(pubkey),
            (isSelected) => {
              setSelected(pubkey, isSelected);
            }
          }
        />
        <div class="who">
          <label for="{id}-{index}">{t("exit.validator", { name: app.validators.nameOf(pubkey) })}</label>
          <span class="number small muted">
            {short(pubkey)}<Copy text={pubkey} what={t("exit.key", { name: nameOf(validator) })} />
          </span>
        </div>
        <div>
          <p id="{id}-{index}-state">
            {exitState(validator, { seats: cluster.seats, needed: cluster.threshold })}
            {#if isAwaited(validator, cluster.seats)}<Tag tone="info">{t("exit.yours")}</Tag>{/if}
          </p>
          <p class="small muted">
            {validator.paid_out ? t("exit.address") : t("exit.goesTo")} <span class="number">{short(address)}</span>
          </p>
        </div>
      </li>
    {/each}
  </ul>
</Card>

<style>
  ul {
    display: grid;
  }
  li {
    display: grid;
    grid-template-columns: auto 11rem minmax(0, 1fr);
    gap: var(--space-1) var(--space-4);
    padding-block: var(--space-3);
    border-top: 1px solid var(--border);
  }
  li:first-child {
    padding-top: 0;
    border-top: 0;
  }
  li:last-child {
    padding-bottom: 0;
  }
  input {
    margin: 0.2rem 0 0;
  }
  input:disabled {
    opacity: 0.35;
  }
  label {
    display: block;
    font-weight: 600;
  }
  @media (max-width: 599px) {
    li {
      grid-template-columns: auto minmax(0, 1fr);
    }
    li > div:last-child {
      grid-column: 2;
    }
  }
</style>
