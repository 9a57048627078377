<script lang="ts">
  import { count } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { lidoOf } from "../forming/plan";
  import Plan from "../forming/Plan.svelte";
  import { PlanInput } from "../forming/plan-input.svelte";
  import ClusterSize from "./ClusterSize.svelte";

  /**
   * The form for planning a cluster that takes over existing validators by splitting their keys. `split` lists their
   * public keys. The user isn't asked for the withdrawal `address`: opening the keystores has proven which validators
   * these are, so their address is known.
   */
  let {
    split,
    address,
    compounding,
    needsFeeRecipient,
  }: { split: string[]; address: string; compounding: boolean; needsFeeRecipient: boolean } = $props();

  const input = new PlanInput(useApp());
  const lido = $derived(lidoOf(address));
  const terms = $derived({
    network: input.network(),
    validators: split.length,
    address: lido?.vault ?? address,
    compounding,
    lido,
    split,
    needsFeeRecipient,
  });
</script>

<Plan {input} {terms} asksAddress={false} sentence={count("split.planned", split.length)}>
  {#snippet operatorsField()}<ClusterSize {input} />{/snippet}
</Plan>
