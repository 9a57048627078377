<script lang="ts">
  import { LIDO } from "$api";

  import Segmented from "../../components/Segmented.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { hasGloas } from "../../model/forks";
  import MemberFields from "../shared/MemberFields.svelte";
  import { rowsIn, stakeIn } from "../shared/planned";
  import Warnings from "../stake/Warnings.svelte";
  import NetworkChoice from "./NetworkChoice.svelte";
  import { addressIn, needed } from "./plan";
  import Plan from "./Plan.svelte";
  import { PlanInput } from "./plan-input.svelte";
  import PlanField from "./PlanField.svelte";
  import ValidatorFields from "./ValidatorFields.svelte";

  /** Plan of a cluster for new validators. The organizer chooses their network and the source of their stake. */
  const app = useApp();
  const input = new PlanInput(app);
  const network = $derived(input.network(input.draft.chosen));
  const charon = $derived(hasGloas(network, app.node.view) ? "" : input.draft.charon);
  const lidoHere = $derived(LIDO.find((one) => one.network === network));
  const sources = $derived.by((): ("single" | "shared" | "safe" | "lido")[] => {
    if (input.isPractice) return ["single", "shared"];
    return lidoHere === undefined ? ["single", "shared", "safe"] : ["single", "shared", "safe", "lido"];
  });
  const source = $derived(sources.find((one) => one === input.draft.source) ?? "single");
  const lido = $derived(source === "lido" ? lidoHere : undefined);
  /** The node refuses these plans too, but only after all wallets are typed. */
  const obstacle = $derived.by(() => {
    if (network === "mainnet") return t("shared.planning.mainnet");
    return charon === "" ? null : t("shared.planning.charon");
  });
  const shared = $derived(
    obstacle === null ? stakeIn(rowsIn(input.draft, input.operators), network) : t("shared.planning.unavailable"),
  );
  const terms = $derived({
    network,
    validators: input.validators,
    address: lido?.vault ?? addressIn(input.draft.withdrawal),
    compounding: input.draft.kind === "compounding",
    lido,
    charon,
    shared: source === "shared" ? shared : undefined,
  });
</script>

<Plan {input} {terms} asksAddress={lido === undefined} wantsSafe={source === "safe"}>
  {#snippet networkField()}
    {#if !input.isPractice}
      <NetworkChoice {network} followed={input.followed} onchange={(value) => (input.draft.chosen = value)} />
      {#if charon !== input.draft.charon}<Warnings warnings={[t("charon.noSeat", { network })]} />{/if}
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
    <PlanField label={t("plan.source")}>
      <Segmented
        legend={t("plan.source")}
        options={sources.map((value) => ({ value, label: t(`plan.source.${value}`) }))}
        value={source}
        onchange={(value) => (input.draft.source = value)}
      />
      <p class="small">{t(`plan.takes.${source}`, { threshold: needed(input.operators) })}</p>
    </PlanField>
    {#if source === "shared"}
      {#if obstacle === null}
        <MemberFields
          {network}
          members={input.operators}
          bind:wallets={input.draft.wallets}
          bind:parts={input.draft.parts}
        />
      {:else}
        <Warnings warnings={[obstacle]} />
      {/if}
      <p class="small muted">{t("shared.planning.lido")}</p>
    {/if}
  {/snippet}
</Plan>
