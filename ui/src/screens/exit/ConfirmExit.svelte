<script lang="ts">
  import type { ClusterView, ValidatorDetail } from "$api";

  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import HexValue from "../../components/HexValue.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import TypedPhrase from "../../components/TypedPhrase.svelte";
  import { count, t } from "../../lib/messages";
  import type { Query } from "../../model/query.svelte";
  import Warnings from "../stake/Warnings.svelte";
  import { isLast, nameOf, namesOf, phraseFor, exitState } from "./exit";

  /**
   * The final confirmation dialog before this operator signs voluntary exits. Signing takes two requests: the first
   * returns a nonce, and the second sends that nonce back once the user has typed the confirmation phrase.
   */
  let {
    validators,
    cluster,
    exit,
    ondecide,
    onclose,
  }: {
    validators: readonly ValidatorDetail[];
    cluster: ClusterView;
    /** The parent's exit request, whose reply holds the nonce and the node's warnings. */
    exit: Query<"exit">;
    /** Sends the exit request. Pass `null` to get a nonce, or the nonce to sign the exits. */
    ondecide: (nonce: string | null) => void;
    onclose: () => void;
  } = $props();

  const nonce = $derived(exit.latest?.nonce ?? null);
  const needed = $derived(cluster.threshold);

  /** The validators for which this operator's signature is the last one needed, so that they exit immediately. */
  const exitingNow = $derived(validators.filter((one) => isLast(one, needed)));
  const needingMoreSignatures = $derived(validators.filter((one) => !isLast(one, needed)));
  const addresses = $derived([...new Set(validators.map((one) => one.withdrawal_address))]);
  const thresholdParams = $derived({ needed, operators: cluster.seats.length });
</script>

<Dialog title={count("exit.decide", validators.length, { name: namesOf(validators) })} {onclose}>
  <div class="stack">
    {#if exitingNow.length > 0}<p class="lead">
        {count("exit.last", exitingNow.length, { names: namesOf(exitingNow) })}
      </p>{/if}
    {#if needingMoreSignatures.length > 0}<p class="lead">
        {count("exit.notLast", needingMoreSignatures.length, {
          names: namesOf(needingMoreSignatures),
          ...thresholdParams,
        })}
      </p>{/if}
    {#each validators.filter((one) => one.exit !== null) as validator (validator.pubkey)}
      <p>
        {t("exit.validator", { name: nameOf(validator) })}: {exitState(validator, { seats: cluster.seats, needed })}
      </p>
    {/each}
    <p>{t("exit.affects", thresholdParams)}</p>
    <p>
      {t("exit.sendsTo")}
      {#each addresses as address (address)}<span class="address"><HexValue value={address} /></span>{/each}
    </p>
    {#if exit.error !== null}
      <ErrorCard
        error={exit.error}
        onretry={() => {
          ondecide(null);
        }}
      />
    {:else if nonce === null}
      <Skeleton rows={2} />
    {:else}
      <Warnings warnings={exit.latest?.warnings ?? []} />
      <TypedPhrase
        phrase={phraseFor(validators)}
        act={t("exit.act")}
        busy={exit.busy}
        onact={() => {
          ondecide(nonce);
        }}
      >
        {#snippet other()}<Button onclick={onclose}>{t("exit.keep")}</Button>{/snippet}
      </TypedPhrase>
    {/if}
  </div>
</Dialog>

<style>
  .address {
    display: block;
    overflow-wrap: anywhere;
  }
</style>
