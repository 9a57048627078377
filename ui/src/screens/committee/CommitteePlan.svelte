<script lang="ts">
  import Disclosure from "../../components/Disclosure.svelte";
  import Head from "../../components/Head.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { amendDraft, takeDraft } from "../../model/draft.svelte";
  import Busy from "../forming/Busy.svelte";
  import { addressIn } from "../forming/plan";
  import Plan from "../forming/Plan.svelte";
  import { PlanInput } from "../forming/plan-input.svelte";
  import PlanField from "../forming/PlanField.svelte";
  import ValidatorFields from "../forming/ValidatorFields.svelte";
  import { seatsIn } from "../setup/seats";
  import { SSV_NETWORKS } from "../ssv/choice";

  /**
   * The form for planning a cluster that includes professional SSV operators (a committee). The user has already chosen
   * the kind of each seat on an earlier screen.
   */

  const app = useApp();
  const model = app.committee.open();
  const seats = seatsIn(app.ownComputers.takers);
  const STAKE_ETH = 32;

  // Older versions saved this form in a separate draft, without a cluster name. Move that into the common "plan" draft,
  // and resume at the page that asks for the name.
  const legacyDraft = takeDraft(app, "committee", {
    network: "",
    validators: "1",
    kind: "plain",
    withdrawal: "",
    account: "",
  });

  if (legacyDraft !== null) {
    amendDraft(app, "plan", {
      ...legacyDraft,
      chosen: legacyDraft.network === "" ? null : legacyDraft.network,
      reached: "cluster",
    });
  }

  const input = new PlanInput(app);

  // Expand the optional field if the restored draft has a value in it.
  let showsAccount = $state(input.draft.account !== "");

  // Without a professional's seat this is the wrong form, so go back to choosing the seats.
  $effect(() => {
    if (!seats.includes("professional")) app.router.replace({ name: "start", question: "who" });
  });

  const nodeNetwork = $derived(app.node.view?.network?.name ?? "hoodi");
  const networks = $derived([...new Set([...SSV_NETWORKS, nodeNetwork])]);
  const terms = $derived({
    network: input.network(networks.find((one) => one === input.draft.chosen) ?? nodeNetwork),
    validators: input.validators,
    address: addressIn(input.draft.withdrawal),
    compounding: input.draft.kind === "compounding",
    seats,
  });

  /** The account that registers the validators and pays the fees. It defaults to the withdrawal address. */
  const account = $derived(input.draft.account.trim() === "" ? terms.address : addressIn(input.draft.account));

  /** Sends the plan to the node, and returns whether the node accepted it. */
  async function send(): Promise<boolean> {
    const { address, ...stake } = terms;
    if (address === null || account === null) return false;

    const reply = await model.act({
      action: "plan",
      terms: { ...stake, account, withdrawal_address: address, amount_eth: STAKE_ETH },
      seat: input.own.seat,
      name: input.draft.name.trim(),
    });
    return reply !== null;
  }
</script>

{#snippet accountField()}
  <Disclosure title={t("committee.otherAccount")} bind:open={showsAccount}>
    <TextField mono label={t("ssv.owner")} hint={t("committee.otherAccountHint")} bind:value={input.draft.account} />
  </Disclosure>
{/snippet}

{#if model.unfinished !== null}
  <Head title={t("committee.title")} />
  <Busy name={model.unfinished.name ?? ""} to="committee" />
{:else}
  <Plan
    {input}
    {terms}
    asksAddress
    addressProblem={account === null ? t("ssvSeat.needsAccount") : null}
    committee={{ send, accountField }}
  >
    {#snippet networkField()}
      {#if !input.isPractice}
        <PlanField label={t("plan.network")}>
          <Segmented
            legend={t("plan.network")}
            options={networks.map((value) => ({ value, label: value }))}
            value={terms.network}
            onchange={(chosen) => (input.draft.chosen = chosen)}
          />
        </PlanField>
      {/if}
    {/snippet}
    {#snippet operatorsField()}
      <p>
        {t("plan.seats", { operators: seats.length })}
        <a href={href({ name: "start", question: "who" })}>{t("plan.changeSeats")}</a>
      </p>
    {/snippet}
    {#snippet validatorFields()}
      <ValidatorFields network={terms.network} bind:validators={input.draft.validators} bind:kind={input.draft.kind} />
    {/snippet}
  </Plan>
{/if}
