<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import BalanceDays from "../ssv/BalanceDays.svelte";
  import type { Signing, WalletAction } from "./signing.svelte";

  /**
   * A setup step of an SSV committee that needs a wallet transaction. Its button opens the confirmation dialog. For
   * registering the validators, the user first chooses how many days of fees to prepay, and sees a quote.
   */
  let { action, signing }: { action: WalletAction; signing: Signing } = $props();

  const { backend, committee: model } = useApp();
  const quoteQuery = new Query(backend, "committee");
  let selectedDays = $state("180");

  /** The days of fees to prepay, or `null` if this transaction doesn't pay any. */
  const days = $derived(action === "register" ? Number(selectedDays) : null);
  const quote = $derived(quoteQuery.answer.kind === "done" ? quoteQuery.answer.reply.quote?.sheet : undefined);

  const { error } = $derived(quoteQuery);

  function requestQuote(): void {
    if (days !== null) void quoteQuery.ask({ action: "quote", days });
  }

  $effect(requestQuote);
</script>

{#if days !== null}<Card>
    <BalanceDays bind:days={selectedDays} amount={quoteQuery.busy ? null : quote?.amount} />
  </Card>{/if}
<ErrorCard {error} onretry={requestQuote} />
<div class="row">
  <Button
    kind="first"
    disabled={model.busy || quoteQuery.busy || error !== null}
    onclick={() => void signing.begin(action, days, quote)}
  >
    {t(`committee.act.${action}`)}
  </Button>
  <p class="small muted" role="status">{model.busy || quoteQuery.busy ? t("stake.checking") : ""}</p>
</div>
