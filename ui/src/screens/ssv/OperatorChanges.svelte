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

  /** Transactions of the account that owns the operator. */
  let { isRegistered }: { isRegistered: boolean } = $props();
  const KINDS = ["admit", "dismiss", "set_fee", "withdraw"] as const;
  const app = useApp();
  let query = $state.raw(new Query(app.backend, "ssv_operator"));
  let chosen = $state<(typeof KINDS)[number]>("admit");
  let typedAccount = $state("");
  let typedFee = $state("");
  let isPublic = $state(false);
  let signs = $state(false);
  let sent = $state.raw<Waiting | null>(null);

  const terms = $derived(operatorOf(app.node.view)?.terms);
  const network = $derived(SSV_NETWORKS.find((name) => name === app.node.view?.network?.name));
  /** A public operator accepts every account. */
  const offered = $derived(
    KINDS.filter((one) => terms?.is_private !== false || (one !== "admit" && one !== "dismiss")),
  );
  const selected = $derived(offered.includes(chosen) ? chosen : "set_fee");
  const kind = $derived(isRegistered ? selected : "register");
  const [hasAccount, hasFee] = $derived([
    kind !== "set_fee" && kind !== "withdraw",
    kind === "register" || kind === "set_fee",
  ]);
  const account = $derived(addressIn(typedAccount));
  const fee = $derived(typedFee.trim() === "0" ? "0" : gweiIn("mainnet", typedFee));
  const change = $derived.by((): OperatorChange | null => {
    if (kind === "withdraw") return { kind };
    if (kind === "set_fee") return fee === null ? null : { kind, yearly_fee: fee };
    if (account === null) return null;
    if (kind !== "register") return { kind, account };
    return fee === null ? null : { kind, owner: account, yearly_fee: fee, is_public: isPublic };
  });
  const prepared = $derived(signs && query.answer.kind === "done" ? query.answer.reply : null);

  async function prepare(wanted: OperatorChange | null): Promise<void> {
    if (wanted === null) return;
    await query.ask({ action: "prepare", change: wanted });
    signs = query.error === null;
  }

  function confirmFee(announced: string): void {
    const gwei = gweiIn("mainnet", announced);
    if (gwei !== null) void prepare({ kind: "set_fee", yearly_fee: gwei });
  }
</script>

<Card quiet={isRegistered} title={isRegistered ? t("ssvSeat.change") : t("ssvSeat.register")}>
  {#if sent === null}
    <Form>
      {#if terms?.announced !== undefined}
        {@const { yearly_fee: amount, from_ms: fromMs, until_ms: untilMs } = terms.announced}
        {@const nowMs = app.node.nowMs}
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
            options={offered.map((value) => ({ value, label: t(`ssvSeat.kind.${value}`) }))}
            value={selected}
            onchange={(one) => {
              chosen = one;
              // A refusal of the previous change does not apply to this one.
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
  {@const { transaction, sheet } = prepared}
  <TransactionDialog
    explanation={{ title: transaction.title, effects: [], warnings: [], sheet }}
    {transaction}
    network={app.node.view?.network?.name ?? networkOf(transaction.chain_id)}
    onsent={(wait) => {
      sent = wait;
      signs = false;
    }}
    onclose={() => (signs = false)}
  />
{/if}
