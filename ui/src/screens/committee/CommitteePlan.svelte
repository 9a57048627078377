<script lang="ts">
  import { tick } from "svelte";

  import Button from "../../components/Button.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Head from "../../components/Head.svelte";
  import PracticeAddress from "../../components/PracticeAddress.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { keepDraft, readDraft } from "../../model/draft.svelte";
  import Controller from "../controller/Controller.svelte";
  import Busy from "../forming/Busy.svelte";
  import { OwnSeatInput } from "../forming/own-seat.svelte";
  import OwnSeat from "../forming/OwnSeat.svelte";
  import { addressIn } from "../forming/plan";
  import Requirements from "../forming/Requirements.svelte";
  import ValidatorFields from "../forming/ValidatorFields.svelte";
  import RealMoney from "../RealMoney.svelte";
  import { screenAfter } from "../setup/path";
  import Question from "../setup/Question.svelte";
  import { seatsIn, USUAL_SEATS } from "../setup/seats";
  import { SSV_NETWORKS } from "../ssv/choice";

  /** Terms of a committee whose seats are chosen, one question at a time. */
  const app = useApp();
  const { node, router } = app;
  const model = app.committee.open();
  const own = new OwnSeatInput(app);
  const seats = seatsIn(readDraft(app, "seats", USUAL_SEATS).kinds);
  const id = $props.id();
  const PAGES = ["you", "stake", "money"] as const;
  const STAKE_ETH = 32;

  let input = $state({ page: "you", network: "", validators: "1", kind: "plain", withdrawal: "", account: "" });
  const forget = keepDraft(
    app,
    "committee",
    () => ({ ...input }),
    (draft) => (input = draft),
  );
  // A draft hides none of its choices.
  // svelte-ignore state_referenced_locally
  let showsAccount = $state(input.account !== "");

  const page = $derived(PAGES.find((known) => known === input.page) ?? "you");
  $effect(() => {
    app.newCluster.asksName = page === "you";
    return () => (app.newCluster.asksName = false);
  });
  $effect(() => {
    if (!seats.includes("professional")) router.replace({ name: "start", question: "who" });
  });

  const isPractice = $derived(node.view?.node.practice === true);
  const followed = $derived(node.view?.network?.name ?? "hoodi");
  const networks = $derived([...new Set([...SSV_NETWORKS, followed])]);
  const network = $derived(isPractice ? "practice" : (networks.find((one) => one === input.network) ?? followed));
  const validators = $derived(/^\d{1,3}$/.test(input.validators.trim()) ? Number(input.validators) : 0);
  const address = $derived(addressIn(input.withdrawal));
  const account = $derived(input.account.trim() === "" ? address : addressIn(input.account));
  /** Missing input, up to the current question. */
  const missing = $derived.by(() => {
    if (page === "you" || own.missing !== null) return own.missing;
    if (validators < 1) return t("plan.needsValidators");
    if (page === "stake") return null;
    if (address === null) return t("plan.needsWithdrawal");
    return account === null ? t("ssvSeat.needsAccount") : null;
  });

  async function turn(by: 1 | -1): Promise<void> {
    const other = PAGES[PAGES.indexOf(page) + by];
    if (other === undefined) {
      router.go({ name: "start", question: "who" });
      return;
    }
    model.error = null;
    if (page === "you") await own.keepName();
    input.page = other;
    await tick();
    document.querySelector("h1")?.focus();
  }

  async function plan(): Promise<void> {
    if (address === null || account === null) return;
    const stake = { validators, compounding: input.kind === "compounding", amount_eth: STAKE_ETH };
    const terms = { network, seats, account, withdrawal_address: address, ...stake };
    if (!(await model.act({ action: "plan", terms, seat: own.seat }))) return;
    forget();
    own.forget();
    router.go(screenAfter("plan", app));
  }
</script>

{#if model.unfinished !== null}
  <Head title={t("committee.title")} />
  <Busy name="" to="committee" />
{:else}
  <Question title={t(`plan.ask.${page}`)}>
    <Form>
      {#if page === "you"}
        <OwnSeat {own} />
      {:else if page === "stake"}
        {#if !isPractice}
          <div class="row">
            <strong>{t("plan.network")}</strong>
            <Segmented
              legend={t("plan.network")}
              options={networks.map((value) => ({ value, label: value }))}
              value={network}
              onchange={(chosen) => (input.network = chosen)}
            />
          </div>
        {/if}
        <RealMoney test={network !== "mainnet"} />
        <ValidatorFields {network} bind:validators={input.validators} bind:kind={input.kind} />
        <Requirements {network} />
      {:else}
        <TextField
          mono
          required
          label={t("forming.withdrawal")}
          hint={isPractice ? t("plan.practiceWallet") : t("plan.withdrawalHint")}
          bind:value={input.withdrawal}
        />
        <PracticeAddress onuse={(wallet) => (input.withdrawal = wallet)} />
        <p class="small muted">{t("ssv.new.money")}</p>
        <Disclosure title={t("committee.otherAccount")} bind:open={showsAccount}>
          <TextField mono label={t("ssv.owner")} hint={t("committee.otherAccountHint")} bind:value={input.account} />
        </Disclosure>
        {#if address !== null}<Controller {address} {network} />{/if}
      {/if}
      <div class="stack sticks">
        <ErrorCard error={model.error} />
        <div class="row">
          <Button
            submits
            kind="first"
            disabled={model.busy || own.busy || missing !== null}
            describedby={id}
            onclick={() => void (page === "money" ? plan() : turn(1))}
          >
            {page === "money" ? t("committee.save") : t("setup.next")}
          </Button>
          <Button kind="quiet" onclick={() => void turn(-1)}>{t("setup.back")}</Button>
          <p {id} class="small muted" role="status">{missing ?? (page === "money" ? t("plan.next") : "")}</p>
        </div>
      </div>
    </Form>
  </Question>
{/if}
