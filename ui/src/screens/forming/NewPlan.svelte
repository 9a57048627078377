<script lang="ts">
  import { LIDO } from "$api";

  import Segmented from "../../components/Segmented.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import NetworkChoice from "./NetworkChoice.svelte";
  import { addressIn } from "./plan";
  import Plan from "./Plan.svelte";
  import { PlanInput } from "./plan-input.svelte";
  import PlanField from "./PlanField.svelte";
  import ValidatorFields from "./ValidatorFields.svelte";

  /** Plan of a cluster for new validators. The organizer chooses their network and the source of their stake. */
  const input = new PlanInput(useApp());
  const network = $derived(input.network(input.draft.chosen));
  const lidoHere = $derived(LIDO.find((one) => one.network === network));
  const sources = $derived(
    lidoHere === undefined ? (["single", "safe"] as const) : (["single", "safe", "lido"] as const),
  );
  const source = $derived(sources.find((one) => one === input.draft.source) ?? "single");
  const lido = $derived(source === "lido" ? lidoHere : undefined);
  const terms = $derived({
    network,
    validators: input.validators,
    address: lido?.vault ?? addressIn(input.draft.withdrawal),
    compounding: input.draft.kind === "compounding",
    lido,
    charon: input.draft.charon,
  });
</script>

<Plan {input} {terms} asksAddress={lido === undefined} wantsSafe={source === "safe"}>
  {#snippet networkField()}
    {#if !input.isPractice}
      <NetworkChoice {network} followed={input.followed} onchange={(value) => (input.draft.chosen = value)} />
    {/if}
  {/snippet}

  {#snippet operatorsField()}
    <p>
      {t("plan.seats", { operators: input.operators })}
      <a href={href({ name: "start", question: "who" })}>{t("plan.changeSeats")}</a>
    </p>
  {/snippet}

  {#snippet validatorFields()}
    <ValidatorFields
      {network}
      asksKind={lido === undefined}
      bind:validators={input.draft.validators}
      bind:kind={input.draft.kind}
    />
  {/snippet}

  {#snippet sourceField()}
    {#if !input.isPractice}
      <PlanField label={t("plan.source")}>
        <Segmented
          legend={t("plan.source")}
          options={sources.map((value) => ({ value, label: t(`plan.source.${value}`) }))}
          value={source}
          onchange={(value) => (input.draft.source = value)}
        />
        <p class="small">{t(`plan.takes.${source}`)}</p>
      </PlanField>
    {/if}
  {/snippet}
</Plan>
