<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import TextField from "../../components/TextField.svelte";
  import { short } from "../../lib/format";
  import { textIn } from "../../lib/input";
  import { count, t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { followSsv } from "../../model/ssv.svelte";
  import type { Waiting } from "../../model/waits";
  import type { Begun } from "../fees/change";
  import ChangeDialog from "../fees/ChangeDialog.svelte";
  import Question from "../setup/Question.svelte";
  import BalanceDays from "../ssv/BalanceDays.svelte";
  import NetworkField from "../ssv/NetworkField.svelte";
  import { SsvPlan } from "../ssv/plan.svelte";
  import TaskStatus from "../ssv/TaskStatus.svelte";
  import TransactionDialog from "../ssv/TransactionDialog.svelte";
  import Wait from "../stake/Wait.svelte";
  import WalletError from "../stake/WalletError.svelte";
  import Warnings from "../stake/Warnings.svelte";
  import AccountFees from "./AccountFees.svelte";
  import { hiredSeats } from "./seats";
  import Shares from "./Shares.svelte";
  import SsvDeposit from "./SsvDeposit.svelte";
  import WebApp from "./WebApp.svelte";

  /**
   * Registers a key shares file with the SSV contract, and then offers the deposit. The node checks the file and builds
   * a transaction, which the user sends from their wallet. A large file takes several transactions.
   */
  const app = useApp();
  const plan = new SsvPlan(app);
  const model = followSsv(app);
  plan.input.page = "register";

  /**
   * Whether the wallet dialog may open. The node keeps the result of an earlier check, whose nonce may have been used
   * since, so this is only set after a fresh check.
   */
  let showsWalletDialog = $state(false);
  /** Set while a sent transaction is waiting to be included in a block. */
  let sent = $state.raw<Waiting | null>(null);
  /** The first validator that the latest check found unregistered. */
  let firstUnregistered: string | undefined;
  let showsStake = $state(plan.input.stake !== "");

  const file = $derived(plan.input.registered === "" ? (model.reply?.made?.file ?? "") : plan.input.registered);
  /** The key shares that the node has just made, if they're the ones in `file`. */
  const made = $derived(model.reply?.made?.file === file ? model.reply.made : null);
  const checked = $derived(model.reply?.checked ?? null);
  const chain = $derived(checked?.chain ?? null);
  /** A check only lists validators that still have to be registered. */
  const isRegistered = $derived(checked?.shares.validators.length === 0);
  const warnings = $derived.by(() => {
    if (chain === null) return [];
    return chain.lacks_ether ? [t("ssv.lacksEther"), ...chain.warnings] : chain.warnings;
  });

  /** The fee recipient that the user has typed, which only applies to the validators of one file. */
  let typedFees = $state.raw<{ file: string; address: string } | null>(null);
  const fees = $derived(typedFees?.file === file ? typedFees.address : (made?.fee_recipient ?? ""));
  const refusedFees = $derived(model.failureOf("check")?.fee_recipient ?? null);
  /** The change of the account's fee recipient, while its dialog is open. */
  let feesChange = $state.raw<Begun | null>(null);

  const typedStake = $derived(plan.input.stake.trim());
  /** The stake per validator in ETH. `null` unless it's a whole number from 32 to 2,048. */
  const stakeEth = $derived(
    /^\d{2,4}$/.test(typedStake) && Number(typedStake) >= 32 && Number(typedStake) <= 2048 ? Number(typedStake) : null,
  );
  const missing = $derived(
    file.trim() === "" ? t("ssv.needsShares") : typedStake !== "" && stakeEth === null ? t("ssv.needsStake") : null,
  );

  app.frame.preview(() => hiredSeats((checked ?? made)?.shares.operators ?? plan.chosen));

  async function checkFile(): Promise<void> {
    showsWalletDialog = false;
    const coverage = { days: Number(plan.input.days), stake_eth: stakeEth };
    await model.start(plan.network, { kind: "check", file: file.trim(), coverage, fee_recipient: textIn(fees) });
  }

  async function checkAndOpenWallet(): Promise<void> {
    await checkFile();
    showsWalletDialog = model.error === null;
  }

  function setDays(days: string): void {
    plan.input.days = days;
    if (missing === null && model.isIdle) void checkFile();
  }

  // While a transaction is pending, keep checking the file to find out when it takes effect.
  $effect(() => {
    if (sent === null) return undefined;
    return app.clock.every(sent.forMs / 2, () => {
      if (model.isIdle) void checkFile();
    });
  });

  // The wait is over once a different validator, or none, is next to be registered.
  $effect(() => {
    if (checked === null) return;
    const next = checked.shares.validators[0]?.pubkey;
    if (next !== firstUnregistered) sent = null;
    firstUnregistered = next;
  });
</script>

<Question
  title={t("ssv.register.title")}
  sentence={isRegistered ? t("ssv.allRegistered") : made === null ? undefined : t("ssv.made")}
>
  <ErrorCard error={model.error} onretry={() => void model.refresh()} />
  {#if checked !== null && isRegistered}<SsvDeposit keyshares={checked.file} />{/if}
  <Warnings warnings={[...(made?.warnings ?? []), ...warnings]} />
  <Card quiet={isRegistered}>
    {#if sent !== null}
      <Wait {...sent}>{#snippet late()}<WalletError onclick={() => (sent = null)} />{/snippet}</Wait>
      <ErrorCard error={refusedFees === null ? (model.failureOf("check")?.error ?? null) : null} />
    {:else}
      <Form>
        <TextField
          required
          mono
          choose={{ what: "file" }}
          label={t("ssv.file")}
          hint={t("ssv.check.text")}
          bind:value={() => file, (path) => (plan.input.registered = path)}
        />
        <BalanceDays
          bind:days={() => plan.input.days, setDays}
          amount={chain?.days === Number(plan.input.days) ? `${chain.value} ETH` : undefined}
        />
        {#if refusedFees !== null}
          {const subject = $derived(refusedFees.account)}
          <AccountFees
            account={refusedFees}
            bind:fees={() => fees, (address) => (typedFees = { file, address })}
            onchange={(address) =>
              (feesChange = { subject, operators: [], change: { kind: "fee_recipient", address } })}
          />
        {/if}
        {#if checked !== null && checked.remaining > 0}<p>{count("ssv.remaining", checked.remaining)}</p>{/if}
        <div class="row">
          <Button
            submits
            kind={isRegistered ? "plain" : "first"}
            disabled={!model.isIdle || missing !== null}
            onclick={() => void checkAndOpenWallet()}
          >
            {t("ssv.register.wallet")}
          </Button>
          <Button disabled={!model.isIdle || missing !== null} onclick={() => void checkFile()}>
            {t("ssv.check")}
          </Button>
          <p class="small muted" role="status">{missing}</p>
        </div>
        <TaskStatus {model} task="check" />
      </Form>
    {/if}
  </Card>
  {#if made !== null}<Shares {made} />{/if}
  {#if sent === null}
    <Disclosure title={t("hire.networkAndStake", { network: plan.network })} bind:open={showsStake}>
      <NetworkField {plan} />
      <TextField label={t("ssv.stakeOfEach")} hint={t("ssv.stakeOfEachHint")} bind:value={plan.input.stake} />
    </Disclosure>
    {#if checked !== null && !isRegistered}
      <Disclosure title={t("ssv.register.otherWay")} open={!chain?.transaction}><WebApp {plan} {checked} /></Disclosure>
    {/if}
  {/if}
  {#if checked !== null}<p>
      <a href={href({ name: "fees", account: checked.shares.owner })}>{t("committee.watch")}</a>
    </p>{/if}
</Question>

{#if showsWalletDialog && checked !== null && chain?.transaction}
  {const keys = $derived(checked.shares.validators.map(({ pubkey }) => short(pubkey)).join(", "))}
  {const transaction = $derived(chain.transaction)}
  {const { sheet, days, value } = $derived(chain)}
  <TransactionDialog
    explanation={{ title: transaction.title, effects: [t("hire.pays", { value, days })], warnings, sheet }}
    {transaction}
    network={plan.network}
    onsent={(wait) => {
      sent = wait;
      showsWalletDialog = false;
    }}
    onclose={() => (showsWalletDialog = false)}
  >
    <p class="small">
      {t("hire.registers", { file: checked.file, keys, operators: checked.shares.operators.join(", ") })}
    </p>
    {#if chain.stake !== null}<p class="small muted">{t("ssv.assumedStake")}: {chain.stake}</p>{/if}
  </TransactionDialog>
{:else if feesChange !== null}
  <ChangeDialog
    begun={feesChange}
    network={plan.network}
    {model}
    onsent={(wait) => {
      // The wait ends with the first check that passes.
      firstUnregistered = undefined;
      sent = wait;
      feesChange = null;
    }}
    onclose={() => (feesChange = null)}
  />
{/if}
