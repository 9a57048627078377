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
  import { signaturesNeeded } from "../../model/share";
  import { isLast, nameOf, namesOf, phraseFor, exitState } from "./exit";

  /** Final confirmation before this operator signs exits. */
  let {
    validators,
    cluster,
    exit,
    ondecide,
    onclose,
  }: {
    validators: readonly ValidatorDetail[];
    cluster: ClusterView;
    exit: Query<"exit">;
    /** Requests a nonce with `null`, and signs with a nonce. */
    ondecide: (nonce: string | null) => void;
    onclose: () => void;
  } = $props();
  const nonce = $derived(exit.latest?.nonce ?? null);
  const needed = $derived(signaturesNeeded(cluster));
  const last = $derived(validators.filter((one) => isLast(one, needed)));
  const others = $derived(validators.filter((one) => !isLast(one, needed)));
  const addresses = $derived([...new Set(validators.map((one) => one.withdrawal_address))]);
  const numbers = $derived({ needed, operators: cluster.seats.length });
</script>

<Dialog title={count("exit.decide", validators.length, { name: namesOf(validators) })} {onclose}>
  <div class="stack">
    {#if last.length > 0}<p class="lead">{count("exit.last", last.length, { names: namesOf(last) })}</p>{/if}
    {#if others.length > 0}<p class="lead">
        {count("exit.notLast", others.length, { names: namesOf(others), ...numbers })}
      </p>{/if}
    {#each validators.filter((one) => one.exit !== null) as validator (validator.pubkey)}
      <p>
        {t("exit.validator", { name: nameOf(validator) })}: {exitState(validator, { seats: cluster.seats, needed })}
      </p>
    {/each}
    <p>{t("exit.affects", numbers)}</p>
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
