<script lang="ts">
  import { SSV_PAGES, type OperatorChange } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import Switch from "../../components/Switch.svelte";
  import TextField from "../../components/TextField.svelte";
  import WebLink from "../../components/WebLink.svelte";
  import { when } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { gweiIn } from "../../model/currency";
  import { Query } from "../../model/query.svelte";
  import type { Waiting } from "../../model/waits";
  import { addressIn } from "../forming/plan";
  import { networkOf } from "../stake/sheet";
  import Wait from "../stake/Wait.svelte";
  import WalletError from "../stake/WalletError.svelte";
  import { operatorOf, SSV_NETWORKS } from "./choice";
  import TransactionDialog from "./TransactionDialog.svelte";

  /**
   * The form for transactions from the account that owns this node's SSV operator. It registers the operator. After
   * that, it edits the allowlist ("admit" and "dismiss"), sets the fee, or withdraws the earnings.
   */
  let { isRegistered }: { isRegistered: boolean } = $props();
  const KINDS = ["admit", "dismiss", "set_fee", "withdraw"] as const;
  const app = useApp();
  let query = $state.raw(new Query(app.backend, "ssv_operator"));
  let chosenKind = $state<(typeof KINDS)[number]>("admit");
  let typedAccount = $state("");
  let typedFee = $state("");
  let isPublic = $state(false);
  let showsWalletDialog = $state(false);
  /** Set once the wallet has sent the transaction. */
  let sent = $state.raw<Waiting | null>(null);

  const terms = $derived(operatorOf(app.node.view)?.terms);
  const network = $derived(SSV_NETWORKS.find((name) => name === app.node.view?.network?.name));
  /** A public operator accepts every account, so it has no allowlist to edit. */
  const offeredKinds = $derived(
    KINDS.filter((option) => terms?.is_private !== false || (option !== "admit" && option !== "dismiss")),
  );
  const selectedKind = $derived(offeredKinds.includes(chosenKind) ? chosenKind : "set_fee");
  const kind = $derived(isRegistered ? selectedKind : "register");

  const hasAccount = $derived(kind !== "set_fee" && kind !== "withdraw");
  const hasFee = $derived(kind === "register" || kind === "set_fee");
  const account = $derived(addressIn(typedAccount));
  const feeGwei = $derived(typedFee.trim() === "0" ? "0" : gweiIn("mainnet", typedFee));
  /** The change that the form describes. `null` while a field is missing or invalid. */
  const change = $derived.by((): OperatorChange | null => {
    if (kind === "withdraw") return { kind };
    if (kind === "set_fee") return feeGwei === null ? null : { kind, yearly_fee: feeGwei };
    if (account === null) return null;
    if (kind !== "register") return { kind, account };
    return feeGwei === null ? null : { kind, owner: account, yearly_fee: feeGwei, is_public: isPublic };
  });
  const prepared = $derived(showsWalletDialog && query.answer.kind === "done" ? query.answer.reply : null);

  async function prepare(wanted: OperatorChange | null): Promise<void> {
    if (wanted === null) return;
    await query.ask({ action: "prepare", change: wanted });
    showsWalletDialog = query.error === null;
  }

  /**
   * A fee increase is announced first. Setting the same fee again during the confirmation period makes it take effect.
   */
  function confirmFee(announced: string): void {
    const gwei = gweiIn("mainnet", announced);
    if (gwei !== null) void prepare({ kind: "set_fee", yearly_fee: gwei });
  }
</script>

<Card quiet={isRegistered} title={isRegistered ? t("ssvSeat.change") : t("ssvSeat.register")}>
  {#if sent === null}
    <Form>
      {#if terms?.announced !== undefined}
        {const { yearly_fee: amount, from_ms: fromMs, until_ms: untilMs } = $derived(terms.announced)}
        {const nowMs = $derived(app.node.nowMs)}
        {#if nowMs <= untilMs}
          <p>
            <strong>
              {t("ssvSeat.announced", { amount, from: when(fromMs, nowMs), until: when(untilMs, nowMs) })}
            </strong>
          </p>
          {#if nowMs >= fromMs}
            <div>
              <Button
                onclick={() => {
                  confirmFee(amount);
                }}
              >
                {t("ssvSeat.confirmFee")}
              </Button>
            </div>
          {/if}
        {:else if kind === "set_fee"}
          <p>{t("ssvSeat.expired", { amount, until: when(untilMs, nowMs) })}</p>
        {/if}
      {/if}
      {#if isRegistered}
        <div>
          <Segmented
            legend={t("ssvSeat.change")}
            options={offeredKinds.map((value) => ({ value, label: t(`ssvSeat.kind.${value}`) }))}
            value={selectedKind}
            onchange={(option) => {
              chosenKind = option;
              // Start afresh, because an error about the previous kind of change doesn't apply to this one.
              query = new Query(app.backend, "ssv_operator");
            }}
          />
        </div>
      {/if}
      <p>{t(`ssvSeat.about.${kind}`)}</p>
      {#if hasAccount}<TextField
          mono
          label={isRegistered ? t("ssvSeat.account") : t("ssvSeat.owner")}
          bind:value={typedAccount}
        />{/if}
      {#if hasFee}<TextField label={t("ssvSeat.fee")} hint={t("ssvSeat.feeHint")} bind:value={typedFee} />{/if}
      {#if !isRegistered}<Switch
          label={t("ssvSeat.public")}
          on={isPublic}
          onchange={(on) => {
            isPublic = on;
          }}
        >
          {t("ssvSeat.publicText")}
        </Switch>{/if}
      <ErrorCard error={query.error} />
      <SubmitButton
        kind={isRegistered ? "plain" : "first"}
        busy={query.busy}
        missing={change !== null
          ? null
          : hasAccount && account === null
            ? t("ssvSeat.needsAccount")
            : t("ssvSeat.needsFee")}
        onclick={() => void prepare(change)}
      >
        {t("ssvSeat.prepare")}
      </SubmitButton>
      {#if isRegistered}
        <p class="small">
          {t("ssvSeat.inWebApp")}
          {#if network !== undefined}<WebLink url={SSV_PAGES[network].app} label={t("ssv.register.app")} />{/if}
        </p>
      {/if}
    </Form>
  {:else}
    <div class="stack">
      <p>{t("ssvSeat.sent")}</p>
      <Wait {...sent}>
        {#snippet late()}<p>{t("ssv.changeSent")}</p>
          <WalletError onclick={() => (sent = null)} />{/snippet}
      </Wait>
      {#if isRegistered}<div><Button onclick={() => (sent = null)}>{t("ssvSeat.anotherChange")}</Button></div>{/if}
    </div>
  {/if}
</Card>
{#if prepared?.transaction}
  {const transaction = $derived(prepared.transaction)}
  {const sheet = $derived(prepared.sheet)}
  <TransactionDialog
    explanation={{ title: transaction.title, effects: [], warnings: [], sheet }}
    {transaction}
    network={app.node.view?.network?.name ?? networkOf(transaction.chain_id)}
    onsent={(wait) => {
      sent = wait;
      showsWalletDialog = false;
    }}
    onclose={() => (showsWalletDialog = false)}
  />
{/if}
