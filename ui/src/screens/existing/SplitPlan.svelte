<script lang="ts">
  import type { OldClientView } from "$api";

  import { count, t } from "../../lib/messages";
  import type { Route } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { lidoOf } from "../forming/plan";
  import Plan from "../forming/Plan.svelte";
  import { PlanInput } from "../forming/plan-input.svelte";
  import SeatsStep from "./SeatsStep.svelte";

  /**
   * The form for planning a cluster that takes over existing validators by splitting their keys. `split` lists their
   * public keys. The user isn't asked for the withdrawal `address`: opening the keystores has proven which validators
   * these are, so their address is known.
   */
  let {
    split,
    address,
    compounding,
    oldClient,
    back,
  }: { split: string[]; address: string; compounding: boolean; oldClient: OldClientView | null; back: Route } =
    $props();

  const input = new PlanInput(useApp());
  // The draft may hold the fee recipient of another plan, which must not be suggested for these validators.
  // svelte-ignore state_referenced_locally
  input.draft.fees = oldClient?.fee_recipient ?? "";
  const lido = $derived(lidoOf(address));
  const terms = $derived({
    network: input.network(),
    validators: split.length,
    address: lido?.vault ?? address,
    compounding,
    lido,
    split,
    oldClient,
  });
</script>

<SeatsStep {input} {back}>
  <Plan {input} {terms} asksAddress={false} sentence={count("split.planned", split.length)}>
    {#snippet operatorsField()}<p>{t("plan.seats", { operators: input.operators })}</p>{/snippet}
  </Plan>
</SeatsStep>
