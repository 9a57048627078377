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

  /**
   * The form for planning a cluster with new validators. It adds the choice of network to the common `Plan` form, and
   * the source of the stake: one person ("single"), all operators together ("shared"), an existing Safe, or Lido.
   */

  const app = useApp();
  const input = new PlanInput(app);
  const network = $derived(input.network(input.draft.chosen));

  /**
   * The seats reserved for Charon nodes. They're dropped on networks with the Gloas fork, which Charon doesn't support.
   */
  const charonSeats = $derived(hasGloas(network, app.node.view) ? [] : input.charonSeats);
  const lidoOnNetwork = $derived(LIDO.find((one) => one.network === network));
  const sources = $derived.by((): ("single" | "shared" | "safe" | "lido")[] => {
    if (input.isPractice) return ["single", "shared"];
    return lidoOnNetwork === undefined ? ["single", "shared", "safe"] : ["single", "shared", "safe", "lido"];
  });

  const source = $derived(sources.find((one) => one === input.draft.source) ?? "single");
  const lido = $derived(source === "lido" ? lidoOnNetwork : undefined);

  /**
   * Why this plan can't have a shared stake, or `null` if it can. The node would refuse it too, but only after the user
   * has entered every wallet.
   */
  const sharedStakeObstacle = $derived.by(() => {
    if (network === "mainnet") return t("shared.planning.mainnet");
    return charonSeats.length === 0 ? null : t("shared.planning.charon");
  });

  /** The members of a shared stake, or a message that says why the plan can't be submitted. */
  const sharedStake = $derived(
    sharedStakeObstacle === null
      ? stakeIn(rowsIn(input.draft, input.operators), network)
      : t("shared.planning.unavailable"),
  );
  const terms = $derived({
    network,
    validators: input.validators,
    address: lido?.vault ?? addressIn(input.draft.withdrawal),
    compounding: input.draft.kind === "compounding",
    lido,
    charonSeats,
    shared: source === "shared" ? sharedStake : undefined,
  });
</script>

<Plan {input} {terms} asksAddress={lido === undefined} wantsSafe={source === "safe"}>
  {#snippet networkField()}
    {#if !input.isPractice}
      <NetworkChoice {network} followed={input.followed} onchange={(value) => (input.draft.chosen = value)} />
      {#if charonSeats.length < input.charonSeats.length}<Warnings warnings={[t("charon.noSeat", { network })]} />{/if}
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
        options={sources.map((value) => ({
          value,
          label: app.ownComputers.t(`plan.source.${value}`),
        }))}
        value={source}
        onchange={(value) => (input.draft.source = value)}
      />
      <p class="small">
        {app.ownComputers.t(`plan.takes.${source}`, {
          threshold: needed(input.operators),
        })}
      </p>
    </PlanField>
    {#if source === "shared"}
      {#if sharedStakeObstacle === null}
        <MemberFields
          {network}
          members={input.operators}
          bind:wallets={input.draft.wallets}
          bind:parts={input.draft.parts}
        />
      {:else}
        <Warnings warnings={[sharedStakeObstacle]} />
      {/if}
      <p class="small muted">{t("shared.planning.lido")}</p>
    {/if}
  {/snippet}
</Plan>
