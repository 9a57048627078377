<script lang="ts">
  import type { InputField } from "$api";
  import { type Snippet } from "svelte";

  import Button from "../../components/Button.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Head from "../../components/Head.svelte";
  import HexValue from "../../components/HexValue.svelte";
  import PracticeAddress from "../../components/PracticeAddress.svelte";
  import TextField from "../../components/TextField.svelte";
  import { textIn } from "../../lib/input";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { holdsRealMoney, stakesIn } from "../../model/currency";
  import Controller from "../controller/Controller.svelte";
  import RealMoney from "../RealMoney.svelte";
  import Back from "../setup/Back.svelte";
  import Footer from "../setup/Footer.svelte";
  import { screenAfter } from "../setup/path";
  import Question from "../setup/Question.svelte";
  import { fitTakers, OWN_OR_FRIEND } from "../setup/seats";
  import Busy from "./Busy.svelte";
  import IpNotice from "./IpNotice.svelte";
  import OwnSeat from "./OwnSeat.svelte";
  import { needed, type PlanTerms } from "./plan";
  import { saveCharonSeats } from "./plan-drafts";
  import type { PlanInput } from "./plan-input.svelte";
  import PlanField from "./PlanField.svelte";
  import Requirements from "./Requirements.svelte";
  import RiskList from "./RiskList.svelte";
  import { draftSharedRisk, type RiskFacts } from "./risks";

  type Props = {
    /** What the user has entered, which is saved as a draft. */
    input: PlanInput;
    /** The values that the parent derives from that input. */
    terms: PlanTerms;
    /** Whether the organizer enters the withdrawal address. Otherwise `terms.address` is only displayed. */
    asksAddress: boolean;
    /** An error about the addresses, which keeps the plan from being submitted. */
    addressProblem?: string | null;
    /** Whether to warn if the withdrawal address isn't a Safe. */
    wantsSafe?: boolean;
    /** A sentence to show below the title of every page. */
    sentence?: string;
    /** Runs after the node has accepted the plan. */
    onplanned?: () => Promise<void>;
    /**
     * Set if the plan includes professional SSV operators (a committee). `send` then submits the plan, and
     * `accountField` replaces the field for the fee recipient.
     */
    committee?: { send: () => Promise<boolean>; accountField: Snippet };
    networkField?: Snippet;
    operatorsField: Snippet;
    validatorFields?: Snippet;
    sourceField?: Snippet;
  };

  /**
   * The form that every kind of cluster plan is built on. It has four pages: the user's name ("you"), the cluster's
   * name, network and size ("cluster"), the stake and its addresses ("money"), and the "risks" that follow from all
   * that. The parent supplies the fields that are specific to its kind of plan.
   */
  let {
    input,
    terms,
    asksAddress,
    addressProblem = null,
    wantsSafe = false,
    sentence,
    onplanned,
    committee,
    networkField,
    operatorsField,
    validatorFields,
    sourceField,
  }: Props = $props();

  const app = useApp();
  const model = app.newCluster.open();

  /** The model that submits this plan, and so holds its error and busy state. */
  const submitter = $derived(committee === undefined ? model : app.committee);
  const { draft, own } = $derived(input);
  const operators = $derived(terms.seats?.length ?? input.operators);
  const { network, validators, address, lido, split, shared, oldClient } = $derived(terms);

  /** An existing validator's fee recipient has no default, because a wrong one can break a staking pool's rules. */
  const feeRecipient = $derived(
    split === undefined ? (lido?.feeRecipient ?? textIn(draft.fees) ?? address ?? draft.withdrawal) : draft.fees.trim(),
  );

  const id = $props.id();

  // Show the planned seats in the ring next to the form.
  app.frame.preview(() =>
    (terms.seats ?? fitTakers(app.ownComputers.takers, operators, OWN_OR_FRIEND)).map((kind) => ({
      kind,
      name: kind === "me" ? own.seat.nickname : "",
    })),
  );

  const PAGES = ["you", "cluster", "money", "risks"] as const;
  type Page = (typeof PAGES)[number];

  const page = $derived(PAGES.find((known) => known === draft.reached) ?? "you");
  $effect(() => {
    model.asksName = page === "you";
    return () => (model.asksName = false);
  });

  // Expand the optional sections if the restored draft has values in them.
  // svelte-ignore state_referenced_locally
  let showsValidators = $state(draft.validators !== "1" || draft.kind !== "plain");

  // svelte-ignore state_referenced_locally
  let showsFeeRecipient = $state(draft.fees !== "");

  const threshold = $derived(needed(operators));

  /** How many of the seats are the user's own computers, including this one. */
  const ownSeats = $derived(
    committee === undefined ? 1 + app.ownComputers.planned.filter((seat) => seat <= operators).length : 1,
  );
  const riskFacts: RiskFacts = $derived({
    operators,
    threshold,
    seats: terms.seats,
    own: ownSeats,
    splitBy: split === undefined ? undefined : "user",
    sharedRisk: shared === undefined ? undefined : draftSharedRisk(operators),
  });

  /** What's still missing on this page or an earlier one, or `null` if the user can continue. */
  const missing = $derived.by(() => {
    if (page === "you" || own.missing !== null) return own.missing;
    if (draft.name.trim() === "") return t("plan.needsName");
    if (validators < 1) return t("plan.needsValidators");
    if (page === "cluster") return null;
    // A shared stake needs no address. If `shared` is a string, it says what's wrong with the input.
    if (shared !== undefined) return typeof shared === "string" ? shared : null;
    if (split !== undefined && feeRecipient === "") return t("plan.needsFeeRecipient");
    if (address !== null) return addressProblem;
    return draft.withdrawal.trim() === "" ? t("plan.needsWithdrawal") : t("plan.wrongWithdrawal");
  });

  /** What follows once the plan is saved. A split never has a deposit. */
  const outlook = $derived(
    [...((split ?? []).length > 0 ? [] : [t("plan.noDeposit")]), app.ownComputers.t("plan.next")].join(" "),
  );

  /** The page to return to if the node rejects a field. */
  const PAGE_BY_FIELD: Partial<Record<InputField, Page>> = {
    name: "cluster",
    network: "cluster",
    operators: "cluster",
    validators: "cluster",
    withdrawal_address: "money",
    fee_recipient: "money",
  };
  const rejectedField = $derived(submitter.error?.field);

  async function next(): Promise<void> {
    if (page === "risks") return submitPlan();
    submitter.error = null;
    if (page === "you") await own.keepName();
    draft.reached = PAGES[PAGES.indexOf(page) + 1] ?? page;
  }

  function back(): void {
    const cameFromSeats = draft.origin === "start" && app.router.route.name !== "existing";
    if (page === "risks") draft.reached = "money";
    else if (page === "money") draft.reached = "cluster";
    else if (cameFromSeats) app.router.go({ name: "start", question: "who" });
    else draft.reached = "you";
  }

  /** Goes to the page with the field that the node has rejected, and expands its section. */
  function showRejectedField(): void {
    if (rejectedField === "fee_recipient") showsFeeRecipient = true;
    if (rejectedField === "validators") showsValidators = true;
    if (rejectedField !== undefined) draft.reached = PAGE_BY_FIELD[rejectedField] ?? page;
  }

  /** Submits a plan without professional SSV operators, and returns whether the node accepted it. */
  async function planCluster(): Promise<boolean> {
    const { compounding, charonSeats = [] } = terms;
    const done = await model.act("plan_cluster", {
      name: draft.name.trim(),
      network,
      operators,
      threshold: null,
      validators,
      withdrawal_address: address ?? draft.withdrawal,
      fee_recipient: feeRecipient,
      compounding: lido === undefined && compounding,
      ...(split === undefined ? {} : { split }),
      // A shared stake uses its own Safe, so this overrides both addresses above.
      ...(typeof shared === "object" && { shared, withdrawal_address: "", fee_recipient: "" }),
      seat: own.seat,
    });
    if (done) saveCharonSeats(app, charonSeats);
    if (done && model.forming) app.ownComputers.seats.mark(model.forming.plan, app.ownComputers.planned);
    return done;
  }

  async function submitPlan(): Promise<void> {
    const send = committee?.send ?? planCluster;
    if (!(await send())) {
      showRejectedField();
      return;
    }

    await onplanned?.();
    input.forget();
    app.router.go(screenAfter("plan", app));
  }
</script>

{#if committee === undefined && model.unfinished !== null}
  <Head title={t("plan.title")} />
  <Busy name={model.unfinished.plan.name} />
{:else}
  <Question
    title={app.ownComputers.t(`plan.ask.${page}`)}
    sentence={sentence ?? (page === "cluster" ? app.ownComputers.t("requirements.all") : undefined)}
  >
    <Form>
      {#if page === "you"}
        <OwnSeat {own} />
        {#if committee === undefined}<p class="small muted">{own.announcement}</p>{/if}
      {:else if page === "cluster"}
        <TextField required label={t("plan.name")} hint={t("plan.nameHint")} bind:value={draft.name} />
        {@render fieldError("name")}
        {@render networkField?.()}
        {@render fieldError("network")}
        <RealMoney test={!holdsRealMoney(network)} />
        <PlanField label={app.ownComputers.t("plan.operators")}>
          {@render operatorsField()}
          <p class="small muted">
            {app.ownComputers.t("plan.needed", {
              needed: threshold,
              operators,
              away: count("forming.mayBeOffline", operators - threshold),
            })}
            {#if operators === 3}{t(ownSeats > 1 ? "plan.three.own" : "plan.three")}{/if}
          </p>
        </PlanField>
        {@render fieldError("operators")}
        <Requirements {network} />
        {#if validatorFields !== undefined}
          <Disclosure
            title={t("plan.moreValidators", {
              validators: count("validators", validators),
              least: stakesIn(network).least,
            })}
            bind:open={showsValidators}
          >
            {@render validatorFields()}
          </Disclosure>
        {/if}
        {@render fieldError("validators")}
      {:else if page === "risks"}
        <RiskList facts={riskFacts} />
        {#if ownSeats < operators}<IpNotice before="seat" ssv={terms.seats?.includes("me") ?? false} />{/if}
      {:else if shared !== undefined}
        {@render sourceField?.()}
        {@render fieldError("withdrawal_address")}
        {@render fieldError("fee_recipient")}
      {:else}
        {@render sourceField?.()}
        {#if asksAddress}
          <TextField
            mono
            required
            label={t("forming.withdrawal")}
            hint={input.isPractice ? t("plan.practiceWallet") : t("plan.withdrawalHint")}
            bind:value={draft.withdrawal}
          />
          <PracticeAddress onuse={(wallet) => (draft.withdrawal = wallet)} />
        {:else}
          <p><span class="label">{t("forming.withdrawal")}</span><br /><HexValue value={address ?? ""} /></p>
        {/if}
        {@render fieldError("withdrawal_address")}
        {#if asksAddress}<p class="small muted">
            {committee === undefined ? t("plan.moneyText") : t("ssv.new.money", { threshold })}
          </p>{/if}
        {#if address !== null}<Controller {address} {network} {wantsSafe} />{/if}
        {#if committee !== undefined}
          {@render committee.accountField()}
        {:else if split !== undefined}
          <TextField
            mono
            required
            label={t("forming.feeRecipient")}
            hint={feeRecipient === oldClient?.fee_recipient ? t("plan.oldFeesHint") : t("plan.askedFeesHint")}
            bind:value={draft.fees}
          />
          {#if oldClient?.graffiti}<p class="small">{t("plan.oldGraffiti", { graffiti: oldClient.graffiti })}</p>{/if}
        {:else if lido === undefined}
          <Disclosure title={t("plan.otherFees")} bind:open={showsFeeRecipient}>
            <TextField mono label={t("forming.feeRecipient")} hint={t("plan.feesHint")} bind:value={draft.fees} />
          </Disclosure>
        {:else}
          <p>
            <span class="label">{t("forming.feeRecipient")}</span><br /><HexValue value={lido.feeRecipient} />
          </p>
          <p class="small muted">{t("lido.plan")}</p>
        {/if}
        {@render fieldError("fee_recipient")}
      {/if}
      {@render fieldError(undefined)}
      <Footer>
        <Button
          submits
          kind="first"
          disabled={submitter.busy || own.busy || missing !== null}
          describedby={id}
          onclick={() => void next()}
        >
          {page === "risks" ? t("plan.make") : t("setup.next")}
        </Button>
        {#if page !== "you"}<Back onclick={back} />{/if}
        <p {id} class="small muted line" role="status">
          {missing ?? (page === "risks" ? outlook : "")}
        </p>
      </Footer>
    </Form>
  </Question>
{/if}

<!-- Shows the node's error if it's about `field`. Pass `undefined` for errors that aren't about a field. -->
{#snippet fieldError(field: typeof rejectedField)}
  {#if submitter.error !== null && rejectedField === field}
    <div
      {@attach (card) => {
        card.scrollIntoView({ block: "nearest" });
      }}
    >
      <ErrorCard error={submitter.error} />
    </div>
  {/if}
{/snippet}

<style>
  .line {
    flex: 1 1 14rem;
  }
  .label {
    font-weight: 600;
  }
  p {
    max-width: 46rem;
    overflow-wrap: anywhere;
  }
</style>
