<script lang="ts">
  import { LIDO, MAX_PRACTICE_OPERATORS, type InputField } from "$api";
  import { tick } from "svelte";

  import Button from "../../components/Button.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Head from "../../components/Head.svelte";
  import PracticeAddress from "../../components/PracticeAddress.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import TextField from "../../components/TextField.svelte";
  import { textIn } from "../../lib/input";
  import { count, t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { amendDraft, keepDraft } from "../../model/draft.svelte";
  import Controller from "../controller/Controller.svelte";
  import RealMoney from "../RealMoney.svelte";
  import { screenAfter } from "../setup/path";
  import Question from "../setup/Question.svelte";
  import Busy from "./Busy.svelte";
  import NetworkChoice from "./NetworkChoice.svelte";
  import OwnSeat from "./OwnSeat.svelte";
  import { OwnSeatInput } from "./own-seat.svelte";
  import { addressIn, isSameAddress, lidoOf, needed, type Existing } from "./plan";
  import Requirements from "./Requirements.svelte";
  import ValidatorFields from "./ValidatorFields.svelte";

  /** Form in which the organizer plans a cluster, one question at a time. */
  let { existing = null }: { existing?: Existing | null } = $props();
  const app = useApp();
  const model = app.newCluster.open();
  const own = new OwnSeatInput(app);

  const followed = $derived(
    [app.node.view?.network?.name].find((known) => known !== undefined && own.canPlan(known)) ?? null,
  );
  const isPractice = $derived(app.node.view?.node.practice === true);
  const sizes = $derived([3, 4, 5, 6, 7, 10].filter((one) => !isPractice || one <= MAX_PRACTICE_OPERATORS).map(String));
  const id = $props.id();
  const PAGES = ["you", "cluster", "money"] as const;
  type Page = (typeof PAGES)[number];

  let reached = $state<string>("you");
  let name = $state("");
  let chosen = $state<string | null>(null);
  let size = $state<string>("4");
  /** Numbers of the seats for operators who run Charon. */
  let charon = $state("");
  let validators = $state("1");
  let kind = $state<string>("plain");
  let withdrawal = $state("");
  let fees = $state("");
  let source = $state<string>("single");
  const forget = keepDraft(
    app,
    "plan",
    () => ({ reached, name, chosen, size, charon, validators, kind, withdrawal, fees, source }),
    (draft) => {
      ({ reached, name, chosen, size, charon, validators, kind, withdrawal, fees, source } = draft);
    },
  );

  const page = $derived(PAGES.find((known) => known === reached) ?? "you");
  $effect(() => {
    model.asksName = page === "you";
    return () => (model.asksName = false);
  });
  // A draft hides none of its choices.
  // svelte-ignore state_referenced_locally
  let showsValidators = $state(validators !== "1" || kind !== "plain");
  // svelte-ignore state_referenced_locally
  let showsFees = $state(fees !== "");

  const network = $derived(isPractice ? "practice" : ((existing === null ? chosen : null) ?? followed ?? "hoodi"));
  const split = $derived(existing?.split ?? null);
  const lidoHere = $derived(LIDO.find((one) => one.network === network));
  const sources = $derived(
    (["single", "safe", "lido"] as const).filter((one) => one !== "lido" || lidoHere !== undefined),
  );
  const brings = $derived(sources.find((one) => one === source) ?? "single");
  const lido = $derived.by(() => {
    if (existing === null) return brings === "lido" ? lidoHere : undefined;
    return split === null ? undefined : lidoOf(existing.address);
  });
  const operators = $derived(Number(size));
  const threshold = $derived(needed(operators));
  const many = $derived(split?.length ?? (/^\d{1,4}$/.test(validators.trim()) ? Number(validators) : 0));
  /** Opened keystores prove a validator. An index can be mistyped, so its address is only compared. */
  const fixed = $derived(lido?.vault ?? (split === null ? null : existing?.address) ?? null);
  const address = $derived(fixed ?? addressIn(withdrawal));
  /** Whether one of the operators deposits to the address. */
  const deposits = $derived(split === null && lido === undefined);
  /** Missing input, up to the current question. */
  const missing = $derived.by(() => {
    if (page === "you" || own.missing !== null) return own.missing;
    if (name.trim() === "") return t("plan.needsName");
    if (many < 1) return t("plan.needsValidators");
    if (page === "cluster") return null;
    if (address === null) return t("plan.needsWithdrawal");
    return existing !== null && !isSameAddress(address, existing.address) ? t("plan.otherAddress") : null;
  });
  const sentence = $derived.by(() => {
    if (existing !== null) return split === null ? t("existing.consolidate.plan") : count("split.planned", many);
    return page === "cluster" ? t("requirements.all") : undefined;
  });

  /** Page of each field that the node can refuse. */
  const PAGE_OF: Record<InputField, Page> = {
    name: "cluster",
    network: "cluster",
    operators: "cluster",
    validators: "cluster",
    withdrawal_address: "money",
    fee_recipient: "money",
  };
  const refused = $derived(model.error?.field);

  async function turnTo(other: Page): Promise<void> {
    reached = other;
    await tick();
    document.querySelector("h1")?.focus();
  }

  async function next(): Promise<void> {
    if (page === "money") return plan();
    model.error = null;
    if (page === "you") await own.keepName();
    return turnTo(page === "you" ? "cluster" : "money");
  }

  /** Shows the field that the node has refused. */
  function showRefused(): void {
    if (refused === "fee_recipient") showsFees = true;
    if (refused === "validators") showsValidators = true;
    if (refused !== undefined && PAGE_OF[refused] !== page) void turnTo(PAGE_OF[refused]);
  }

  async function plan(): Promise<void> {
    const done = await model.act("plan_cluster", {
      name: name.trim(),
      network,
      operators,
      threshold: null,
      validators: many,
      withdrawal_address: address ?? withdrawal,
      fee_recipient: lido?.feeRecipient ?? textIn(fees) ?? address ?? withdrawal,
      compounding: lido === undefined && (existing?.compounding ?? kind === "compounding"),
      ...(split === null ? {} : { split }),
      seat: own.seat,
    });
    if (!done) {
      showRefused();
      return;
    }
    const { route } = app.router;
    if (route.name === "existing" && route.way === "consolidate") {
      await app.backend.call("plan_consolidation", { validator: route.validator }).catch(() => {
        app.toasts.show(t("verdict.noReminder"));
      });
    }
    amendDraft(app, "lobby", { charon: existing === null ? charon : "" });
    forget();
    own.forget();
    app.router.go(screenAfter("plan", app));
  }
</script>

{#if model.unfinished !== null}
  <Head title={t("plan.title")} />
  <Busy name={model.unfinished.plan.name} />
{:else}
  <Question title={t(`plan.ask.${page}`)} {sentence}>
    <Form>
      {#if page === "you"}
        <OwnSeat {own} />
        <p class="small muted">{own.announcement}</p>
      {:else if page === "cluster"}
        <TextField required label={t("plan.name")} hint={t("plan.nameHint")} bind:value={name} />
        {@render problem("name")}
        {#if existing === null && !isPractice}<NetworkChoice
            {network}
            {followed}
            onchange={(value) => {
              chosen = value;
            }}
          />{/if}
        {@render problem("network")}
        <RealMoney test={network !== "mainnet" && network !== "gnosis"} />
        <div class="field">
          <span class="label">{t("plan.operators")}</span>
          {#if existing === null}
            <p>
              {t("plan.seats", { operators })}
              <a href={href({ name: "start", question: "who" })}>{t("plan.changeSeats")}</a>
            </p>
          {:else}
            <Segmented
              legend={t("plan.operators")}
              options={sizes.map((value) => ({ value, label: value }))}
              value={size}
              onchange={(value) => {
                size = value;
              }}
            />
          {/if}
          <p class="small muted">
            {t("plan.needed", {
              needed: threshold,
              operators,
              away: count("forming.mayBeOffline", operators - threshold),
            })}
            {#if operators === 3}{t("plan.three")}{/if}
          </p>
        </div>
        {@render problem("operators")}
        <Requirements {network} />
        {#if split === null}<Disclosure
            title={t("plan.moreValidators", { validators: count("validators", many) })}
            bind:open={showsValidators}
          >
            <ValidatorFields {network} asksKind={existing === null && lido === undefined} bind:validators bind:kind />
          </Disclosure>{/if}
        {@render problem("validators")}
      {:else}
        {#if existing === null && !isPractice}
          <div class="field">
            <span class="label">{t("plan.source")}</span>
            <Segmented
              legend={t("plan.source")}
              options={sources.map((value) => ({ value, label: t(`plan.source.${value}`) }))}
              value={brings}
              onchange={(value) => {
                source = value;
              }}
            />
            <p class="small">{t(`plan.takes.${brings}`)}</p>
          </div>
        {/if}
        {#if fixed === null}
          <TextField
            mono
            required
            label={t("forming.withdrawal")}
            hint={isPractice ? t("plan.practiceWallet") : t("plan.withdrawalHint")}
            bind:value={withdrawal}
          />
          <PracticeAddress onuse={(wallet) => (withdrawal = wallet)} />
        {:else}
          <p><span class="label">{t("forming.withdrawal")}</span><br /><span class="number">{address}</span></p>
        {/if}
        {@render problem("withdrawal_address")}
        {#if deposits}<p class="small muted">{t("plan.moneyText")}</p>{/if}
        {#if lido === undefined}
          <Disclosure title={t("plan.otherFees")} bind:open={showsFees}>
            <TextField mono label={t("forming.feeRecipient")} hint={t("plan.feesHint")} bind:value={fees} />
          </Disclosure>
        {:else}
          <p>
            <span class="label">{t("forming.feeRecipient")}</span><br /><span class="number">
              {lido.feeRecipient}
            </span>
          </p>
          <p class="small muted">{t("lido.plan")}</p>
        {/if}
        {@render problem("fee_recipient")}
        <!-- Last, so that its reply moves no field while the organizer types. -->
        {#if address !== null}<Controller {address} {network} wantsSafe={existing === null && brings === "safe"} />{/if}
      {/if}
      {@render problem(undefined)}
      <div class="row sticks">
        <Button
          submits
          kind="first"
          disabled={model.busy || own.busy || missing !== null}
          describedby={id}
          onclick={() => void next()}
        >
          {page === "money" ? t("plan.make") : t("setup.next")}
        </Button>
        {#if page !== "you"}
          <Button kind="quiet" onclick={() => void turnTo(page === "money" ? "cluster" : "you")}>
            {t("setup.back")}
          </Button>
        {/if}
        <p {id} class="small muted line" role="status">{missing ?? (page === "money" ? t("plan.next") : "")}</p>
      </div>
    </Form>
  </Question>
{/if}

{#snippet problem(at: typeof refused)}
  {#if model.error !== null && refused === at}
    <div
      {@attach (card) => {
        card.scrollIntoView({ block: "nearest" });
      }}
    >
      <ErrorCard error={model.error} />
    </div>
  {/if}
{/snippet}

<style>
  .field {
    display: grid;
    gap: var(--space-1);
    justify-items: start;
  }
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
