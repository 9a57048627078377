<script lang="ts">
  import { LIDO } from "$api";

  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Head from "../../components/Head.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { textIn } from "../../lib/input";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { stakesIn } from "../../model/currency";
  import { keepDraft } from "../../model/draft.svelte";
  import StepRow from "../cluster/StepRow.svelte";
  import Controller from "../controller/Controller.svelte";
  import RealMoney from "../RealMoney.svelte";
  import Busy from "./Busy.svelte";
  import NetworkChoice from "./NetworkChoice.svelte";
  import OwnSeat from "./OwnSeat.svelte";
  import { OwnSeatInput } from "./own-seat.svelte";
  import { addressIn, isSameAddress, lidoOf, needed, type Existing } from "./plan";
  import Requirements from "./Requirements.svelte";

  /** Form in which the organizer plans a cluster. */
  let { existing = null }: { existing?: Existing | null } = $props();
  const app = useApp();
  const model = app.newCluster.open();
  const own = new OwnSeatInput(app);

  const followed = $derived(
    [app.node.view?.network?.name].find((known) => known !== undefined && own.canPlan(known)) ?? null,
  );
  const SIZES = ["3", "4", "5", "6", "7", "10"] as const;

  let name = $state("");
  let chosen = $state<string | null>(null);
  let size = $state<string>("4");
  let validators = $state("1");
  let kind = $state<string>("plain");
  let withdrawal = $state("");
  let fees = $state("");
  let source = $state<string>("single");
  const forget = keepDraft(
    app,
    "plan",
    () => ({ name, chosen, size, validators, kind, withdrawal, fees, source }),
    (draft) => {
      ({ name, chosen, size, validators, kind, withdrawal, fees, source } = draft);
    },
  );

  const network = $derived((existing === null ? chosen : null) ?? followed ?? "hoodi");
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
  const stakes = $derived(stakesIn(network));
  const operators = $derived(Number(size));
  const threshold = $derived(needed(operators));
  const many = $derived(split?.length ?? (/^\d{1,4}$/.test(validators.trim()) ? Number(validators) : 0));
  /** Opened keystores prove a validator. An index can be mistyped, so its address is only compared. */
  const fixed = $derived(lido?.vault ?? (split === null ? null : existing?.address) ?? null);
  const address = $derived(fixed ?? addressIn(withdrawal));
  /** Whether one of the operators deposits to the address. */
  const deposits = $derived(split === null && lido === undefined);
  const missing = $derived(
    name.trim() === ""
      ? t("plan.needsName")
      : many < 1
        ? t("plan.needsValidators")
        : address === null
          ? t("plan.needsWithdrawal")
          : existing !== null && !isSameAddress(address, existing.address)
            ? t("plan.otherAddress")
            : own.missing,
  );

  /** Field that a refusal of the node names. */
  const refused = $derived(
    (["forming.withdrawal", "forming.feeRecipient", "plan.validators", "plan.network", "plan.name"] as const).find(
      (label) => model.error?.remedy.toLowerCase().includes(t(label).toLowerCase()),
    ),
  );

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
    if (!done) return;
    const { route } = app.router;
    if (route.name === "existing" && route.way === "consolidate") {
      await app.backend.call("plan_consolidation", { validator: route.validator }).catch(() => {
        app.toasts.show(t("verdict.noReminder"));
      });
    }
    forget();
    own.forget();
    app.router.go({ name: "forming" });
  }
</script>

{#if model.unfinished === null}<StepRow current="plan" deposits={split === null} />{/if}
<Head
  title={t("plan.title")}
  sentence={existing === null
    ? t("requirements.all")
    : split === null
      ? t("existing.consolidate.plan")
      : count("split.planned", many)}
/>
{#if model.unfinished !== null}
  <Busy name={model.unfinished.plan.name} />
{:else}
  <Form>
    <Requirements {network} />
    <div class="columns">
      <Card title={t("plan.what")}>
        <div class="stack">
          <TextField label={t("plan.name")} hint={t("plan.nameHint")} bind:value={name} />
          {@render problem("plan.name")}
          {#if existing === null}<NetworkChoice
              {network}
              {followed}
              onchange={(value) => {
                chosen = value;
              }}
            />{/if}
          {@render problem("plan.network")}
          <RealMoney test={network !== "mainnet" && network !== "gnosis"} />
          <div class="field">
            <span class="label">{t("plan.operators")}</span>
            <Segmented
              legend={t("plan.operators")}
              options={SIZES.map((value) => ({ value, label: value }))}
              value={size}
              onchange={(value) => {
                size = value;
              }}
            />
            <p class="small muted">
              {t("plan.needed", {
                needed: threshold,
                operators,
                away: count("forming.mayBeOffline", operators - threshold),
              })}
              {#if operators === 3}{t("plan.three")}{/if}
            </p>
          </div>
          {#if split === null}<TextField
              label={t("plan.validators")}
              hint={t("plan.validatorsHint")}
              bind:value={validators}
            />{/if}
          {@render problem("plan.validators")}
          {#if existing === null && lido === undefined}
            <div class="field">
              <span class="label">{t("plan.kind")}</span>
              <Segmented
                legend={t("plan.kind")}
                options={[
                  { value: "plain", label: stakes.least },
                  { value: "compounding", label: t("plan.compounds", stakes) },
                ]}
                value={kind}
                onchange={(value) => {
                  kind = value;
                }}
              />
            </div>
          {/if}
        </div>
      </Card>
      <Card title={t("plan.money")}>
        <div class="stack">
          {#if existing === null}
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
            <TextField mono label={t("forming.withdrawal")} hint={t("plan.withdrawalHint")} bind:value={withdrawal} />
          {:else}
            <p><span class="label">{t("forming.withdrawal")}</span><br /><span class="number">{address}</span></p>
          {/if}
          {@render problem("forming.withdrawal")}
          {#if lido === undefined}
            <TextField mono label={t("forming.feeRecipient")} hint={t("plan.feesHint")} bind:value={fees} />
          {:else}
            <p>
              <span class="label">{t("forming.feeRecipient")}</span><br /><span class="number">
                {lido.feeRecipient}
              </span>
            </p>
            <p class="small muted">{t("lido.plan")}</p>
          {/if}
          {@render problem("forming.feeRecipient")}
          {#if deposits}<p class="small muted">{t("plan.moneyText")}</p>{/if}
          <!-- Last, so that its reply moves no field while the organizer types. -->
          {#if address !== null}<Controller
              {address}
              {network}
              wantsSafe={existing === null && brings === "safe"}
            />{/if}
        </div>
      </Card>
      <Card title={t("plan.you")}>
        <div class="stack">
          <OwnSeat {own} />
          <p class="muted">{own.announcement}</p>
        </div>
      </Card>
    </div>
    <div class="stack gap-2 sticks">
      {@render problem(undefined)}
      <SubmitButton
        kind="first"
        announced
        busy={model.busy}
        {missing}
        next={t("plan.next")}
        working={t("form.openingKeyShares")}
        onclick={() => void plan()}
      >
        {t("plan.make")}
      </SubmitButton>
    </div>
  </Form>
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
  .label {
    font-weight: 600;
  }
  p {
    max-width: 46rem;
    overflow-wrap: anywhere;
  }
</style>
