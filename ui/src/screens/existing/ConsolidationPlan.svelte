<script lang="ts">
  import { t } from "../../lib/messages";
  import type { Route } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { addressIn, isSameAddress } from "../forming/plan";
  import Plan from "../forming/Plan.svelte";
  import { PlanInput } from "../forming/plan-input.svelte";
  import ValidatorFields from "../forming/ValidatorFields.svelte";
  import SeatsStep from "./SeatsStep.svelte";

  /**
   * The form for planning a cluster that an existing validator's stake will be consolidated into.
   *
   * `knownAddress` is that validator's withdrawal address. It isn't filled in automatically, because a mistyped index
   * would select someone else's validator. The user enters the address, and the two are compared.
   */
  let { knownAddress, back }: { knownAddress: string; back: Route } = $props();

  const app = useApp();
  const input = new PlanInput(app);
  const address = $derived(addressIn(input.draft.withdrawal));
  const terms = $derived({ network: input.network(), validators: input.validators, address, compounding: true });
  const addressProblem = $derived(
    address === null || isSameAddress(address, knownAddress) ? null : t("plan.otherAddress"),
  );

  /** Asks the node to remind the user about the consolidation, which happens after the cluster has been set up. */
  async function setReminder(): Promise<void> {
    const { route } = app.router;
    if (route.name !== "existing" || route.way !== "consolidate") return;
    await app.backend.call("plan_consolidation", { validator: route.validator }).catch(() => {
      app.toasts.show(t("verdict.noReminder"));
    });
  }
</script>

<SeatsStep {input} {back}>
  <Plan {input} {terms} asksAddress {addressProblem} sentence={t("existing.consolidate.plan")} onplanned={setReminder}>
    {#snippet operatorsField()}<p>{t("plan.seats", { operators: input.operators })}</p>{/snippet}

    {#snippet validatorFields()}
      <ValidatorFields
        network={terms.network}
        asksKind={false}
        kind="compounding"
        bind:validators={input.draft.validators}
      />
    {/snippet}
  </Plan>
</SeatsStep>
