<script lang="ts">
  import { operatorRisks, type RiskFacts } from "./risks";

  /** The risks of trusting the other operators, in the same words wherever someone agrees to a plan. */
  let { operators, threshold, seats }: RiskFacts = $props();
</script>

<p class="risks">{operatorRisks({ operators, threshold, seats }).join(" ")}</p>

<style>
  p {
    max-width: none;
  }
</style>
