<script lang="ts">
  import type { Committee } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import HexValue from "../../components/HexValue.svelte";
  import Notice from "../../components/Notice.svelte";
  import { count, t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { currentStep } from "../../model/committee.svelte";
  import { blocksAnother, stakeOf } from "../../model/stake";
  import { areSent } from "../deposit/deposit";
  import Payment from "../deposit/Payment.svelte";
  import FreeSeat from "../forming/FreeSeat.svelte";
  import TestBackup from "../keys/TestBackup.svelte";
  import ExecutionClient from "../node/ExecutionClient.svelte";
  import Question from "../setup/Question.svelte";
  import TransactionDialog from "../ssv/TransactionDialog.svelte";
  import Figure from "../stake/Figure.svelte";
  import type { DepositOrder } from "../stake/order.svelte";
  import Requests from "../stake/Requests.svelte";
  import StakeDialog from "../stake/StakeDialog.svelte";
  import Wait from "../stake/Wait.svelte";
  import WalletError from "../stake/WalletError.svelte";
  import Warnings from "../stake/Warnings.svelte";
  import AccountStep from "./AccountStep.svelte";
  import CancelPlan from "./CancelPlan.svelte";
  import CommitteeInvitations from "./CommitteeInvitations.svelte";
  import ConfirmStep from "./ConfirmStep.svelte";
  import OperatorKeyStep from "./OperatorKeyStep.svelte";
  import OwnValidatorsLink from "./OwnValidatorsLink.svelte";
  import ProfessionalsStep from "./ProfessionalsStep.svelte";
  import ProofsStep from "./ProofsStep.svelte";
  import { Signing } from "./signing.svelte";
  import Terms from "./Terms.svelte";
  import TransactionStep from "./TransactionStep.svelte";
  import WordsStep from "./WordsStep.svelte";

  /**
   * Shows the current step in setting up a committee, which is SSV's term for the operators who run a validator
   * together. It's used both by the owner, who plans the committee, and by the friends who are invited to it.
   *
   * The node decides which action is due (`committee.due`), and this component shows the form for that action. Nothing
   * is due while the node is working or waiting.
   */
  let { committee }: { committee: Committee } = $props();

  const { committee: model, node, practice } = useApp();

  /** An earlier step that the user has gone back to. It's shown instead of the action that's due. */
  let revisitedAction = $state<"choose" | "set_account" | null>(null);
  const signing = new Signing(model);

  /** The deposit whose dialog is open. It's kept here so that the dialog stays open when the deposit step ends. */
  let depositOrder = $state.raw<DepositOrder | null>(null);
  let backupFile = $state("");

  const step = $derived(currentStep(committee));
  const due = $derived(revisitedAction ?? committee.due);

  /** The transaction that a wallet has sent for the current step, while the step is still waiting for it. */
  const sentTransaction = $derived.by(() => {
    const isConfirming = due === null && step?.state === "running" && step.kind === signing.sent?.step;
    return isConfirming || due === signing.sent?.action ? signing.sent : null;
  });

  /** Whether the account that registers the validators also owns this computer's operator. */
  const isOwnAccount = $derived(
    committee.seats.some(
      ({ kind, operator }) =>
        kind === "me" && operator?.account.toLowerCase() === committee.terms.account.toLowerCase(),
    ),
  );
  const title = $derived.by(() => {
    if (sentTransaction !== null) return t("wait.title");
    if (due === "admit_owner" && isOwnAccount) return t("committee.allowOwn");
    if (isPaid) return t("deposit.onItsWay");
    return due === null ? (step?.title ?? t("committee.title")) : t(`committee.ask.${due}`);
  });

  const friends = $derived(committee.seats.filter(({ kind, name }) => kind === "friend" && name !== ""));

  /** Deposits for these validators that are in progress, and so prevent another one. */
  const pendingDeposits = $derived(
    stakeOf(node.view).requests.filter(
      (one) => one.kind === "deposit" && blocksAnother(one) && committee.validators.includes(one.validator),
    ),
  );
  const isPaid = $derived(due === "deposit" && areSent(pendingDeposits, committee.validators.length));
  const hasProfessionals = $derived(
    committee.seats.some(({ kind, operator }) => kind === "professional" && operator !== null),
  );

  /** Whether the last step before the key ceremony (`ConfirmStep`) has warnings about the chosen operators. */
  const hasOperatorWarnings = $derived(due === "begin" && committee.warnings.length > 0);

  function returnToDueStep(): void {
    revisitedAction = null;
    model.error = null;
  }
</script>

<Question
  {title}
  sentence={revisitedAction === null && sentTransaction === null && !isPaid && step?.text ? step.text : undefined}
  isMoment={due === "invite" || due === "backup"}
>
  {#if committee.trouble !== null}<Notice tone="warning" announced><p>{committee.trouble}</p></Notice>{/if}
  {#if model.error !== null}
    <div
      {@attach (card) => {
        card.scrollIntoView({ block: "nearest" });
      }}
    >
      <ErrorCard error={model.error} />
    </div>
  {:else if !node.stale}
    <ErrorCard error={model.refreshError} />
  {/if}

  {#if sentTransaction !== null}
    <Card>
      <Wait {...sentTransaction.wait}>
        {#snippet late()}
          {#if due === null}<p>{step?.text}</p>{:else}<WalletError onclick={() => (signing.sent = null)} />{/if}
        {/snippet}
      </Wait>
    </Card>
  {:else if due === "set_client"}
    <ExecutionClient />
    <p><a href={href({ name: "setup", step: "clients" })}>{t("committee.noClient")}</a></p>
    {#if committee.keyshares === null && committee.seats.every(({ kind }) => kind === "professional")}
      <p class="small">
        <a href={href({ name: "hire", way: "create", question: "operators" })}>{t("hire.withoutClient")}</a>
      </p>
    {/if}
  {:else if due === "create_key"}
    <OperatorKeyStep bind:file={backupFile} />
  {:else if due === "test_key_backup"}
    <TestBackup
      cluster={null}
      ofOperator
      leads
      bind:path={backupFile}
      ontested={() => void model.act({ action: "refresh" })}
    />
    <p><a href={href({ name: "keys", cluster: null })}>{t("committee.newBackup")}</a></p>
  {:else if due === "compare_words"}
    <WordsStep {committee} />
  {:else if due === "set_account"}
    <AccountStep ondone={returnToDueStep} />
  {:else if due === "register_operator" || due === "admit_owner" || due === "register" || due === "set_fee_recipient"}
    {#key due}
      <TransactionStep action={due} {signing} />
    {/key}
  {:else if due === "choose"}
    <ProfessionalsStep {committee} ondone={returnToDueStep} />
  {:else if due === "begin"}
    <ConfirmStep
      {committee}
      onchange={hasOperatorWarnings && committee.can_change ? () => (revisitedAction = "choose") : undefined}
    />
  {:else if due === "backup"}
    <ProofsStep />
  {:else if due === "deposit" && committee.keyshares !== null}
    {const keyshares = $derived(committee.keyshares)}
    <Card>
      <div class="stack">
        {#if pendingDeposits.length === 0}<Figure
            label={t("deposit.each")}
            amount="{committee.terms.amount_eth} ETH"
          />{/if}
        <Payment
          {keyshares}
          pending={pendingDeposits}
          onchoose={(chosen) => (depositOrder = { ...chosen, keyshares })}
        />
      </div>
    </Card>
  {:else if due === null}
    {#if step?.state === "running" && pendingDeposits.length === 0}<progress aria-label={title}></progress>{/if}
    {#if pendingDeposits.length > 0}<Requests requests={pendingDeposits} />{/if}
    {#if step?.state !== "open" && practice === null}<p class="small muted">{t("committee.mayClose")}</p>{/if}
  {/if}

  {#if due === "invite" || due === null}
    <CommitteeInvitations {committee} leads />
    <Disclosure title={t("forming.plan")}><Terms terms={committee.terms} /></Disclosure>
  {:else if due === "compare_words"}
    <CommitteeInvitations {committee} leads={false} />
  {:else if due !== "deposit"}
    <!-- The plan is left out of the deposit step: the payer must take the withdrawal address from a wallet. -->
    <Disclosure title={t("forming.plan")}>
      <Terms terms={committee.terms} />
      <CommitteeInvitations {committee} leads={false} />
    </Disclosure>
  {/if}
  {#if committee.validators.length > 0}
    <Disclosure title={count("deposit.keys", committee.validators.length)}>
      {#each committee.validators as key, position (position)}<HexValue value={key} copyAs={t("deposit.key")} />{/each}
    </Disclosure>
  {/if}
  <div class="row">
    {#if revisitedAction !== null}
      <Button kind="quiet" small onclick={returnToDueStep}>{t("setup.back")}</Button>
    {:else if due === "register_operator" && sentTransaction === null}
      <Button kind="quiet" small onclick={() => (revisitedAction = "set_account")}>
        {t("committee.changeAccount")}
      </Button>
    {:else if committee.can_change && hasProfessionals && due !== "choose" && !hasOperatorWarnings}
      <Button kind="quiet" small onclick={() => (revisitedAction = "choose")}>
        {t("committee.changeProfessionals")}
      </Button>
    {/if}
    <OwnValidatorsLink />
    {#if committee.invited_by !== null && committee.validators.length === 0}
      <a class="small" href={href({ name: "join", link: null })}>{t("committee.newLink")}</a>
    {/if}
    {#if committee.can_change}
      <FreeSeat
        seats={friends}
        effect={t("committee.freeText")}
        busy={model.busy}
        onfree={(seat) => void model.act({ action: "reopen", seat })}
      />
    {/if}
    {#if !isPaid && sentTransaction === null}<CancelPlan {committee} />{/if}
  </div>
</Question>

{#if signing.open !== null}
  {const { explanation, transaction, hasChanged } = $derived(signing.open)}
  <TransactionDialog
    {explanation}
    {transaction}
    network={committee.terms.network}
    onsent={(wait) => {
      signing.noteSent(wait);
    }}
    onclose={() => (signing.open = null)}
  >
    {#if hasChanged}<Warnings warnings={[t("sheet.changed")]} />{/if}
  </TransactionDialog>
{/if}
{#if depositOrder !== null}<StakeDialog kind="deposit" {...depositOrder} onclose={() => (depositOrder = null)} />{/if}

<style>
  progress {
    width: 100%;
    accent-color: var(--accent);
  }
</style>
