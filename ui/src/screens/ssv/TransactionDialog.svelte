<script lang="ts">
  import type { Transaction, UiError } from "$api";
  import type { Snippet } from "svelte";

  import Dialog from "../../components/Dialog.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { BLOCK_MS, type Waiting } from "../../model/waits";
  import { allowsChain, notAsConfirmed, type Explanation } from "../stake/sheet";
  import Sheet from "../stake/Sheet.svelte";
  import SheetButtons from "../stake/SheetButtons.svelte";
  import SignTransaction from "../stake/SignTransaction.svelte";

  /**
   * The dialog for an SSV transaction. It shows the confirmation (`Sheet`), and then hands over to the user's wallet.
   */
  let {
    explanation,
    transaction,
    network,
    phrase = null,
    error = null,
    onconfirmed,
    onsent,
    onclose,
    children,
  }: {
    explanation: Explanation;
    /**
     * The transaction, or a function that fetches it once the user has confirmed. If that function returns `null`, the
     * confirmation stays open.
     */
    transaction: Transaction | (() => Promise<Transaction | null>);
    network: string;
    /** Words that the user must type in order to confirm. */
    phrase?: string | null;
    /** An error to show, which doesn't block the transaction. */
    error?: UiError | null;
    /** Called when the user has confirmed the transaction, before a wallet gets it. */
    onconfirmed?: (transaction: Transaction) => void;
    /** Called when the wallet has sent the transaction, so that the page can show the wait for its block. */
    onsent: (wait: Waiting) => void;
    onclose: () => void;
    /** Extra warnings to show below the confirmation. */
    children?: Snippet;
  } = $props();
  const { clock, server } = useApp();
  /** Set once the user has confirmed. `direct` means that they chose to sign in the browser. */
  let signing = $state.raw<{ transaction: Transaction; direct: boolean } | null>(null);
  let busy = $state(false);
  let isMismatch = $state(false);
  const isTestnet = $derived(network !== "mainnet");
  /**
   * The expected wait for a block. It's copied at confirmation, because a wallet can answer after the dialog is gone.
   */
  let forMs = BLOCK_MS;
  const knownTransaction = $derived(typeof transaction === "function" ? null : transaction);

  async function confirm(direct: boolean): Promise<void> {
    busy = true;
    forMs = explanation.sheet?.block_ms ?? BLOCK_MS;
    const shown = { network, test: isTestnet, sheet: explanation.sheet, byServer: server.isUsed };

    const confirmed = typeof transaction === "function" ? await transaction() : transaction;
    isMismatch = confirmed !== null && !allowsChain(shown, confirmed.chain_id);
    if (confirmed !== null && !isMismatch) {
      signing = { transaction: confirmed, direct };
      onconfirmed?.(confirmed);
    }
    busy = false;
  }
</script>

<Dialog title={(explanation.sheet ?? explanation).title} {onclose}>
  <div class="stack">
    {#if signing === null}
      {const pays = $derived(knownTransaction?.value_wei !== "0")}
      <Sheet
        {explanation}
        {network}
        test={isTestnet}
        {pays}
        risks={server.isUsed && pays ? [t("server.feeRisk")] : []}
      />
      {@render children?.()}
      <SheetButtons
        ways={knownTransaction?.from_safe ? "choice" : "any"}
        {phrase}
        {busy}
        onconfirm={(direct) => void confirm(direct)}
        onback={onclose}
      />
      {#if busy}<p role="status">{t("stake.checking")}</p>{/if}
    {:else}
      <SignTransaction
        {...signing}
        onresult={({ kind }) => {
          if (kind === "sent") onsent({ sinceMs: clock.now(), forMs });
        }}
      />
    {/if}
    <ErrorCard error={isMismatch ? notAsConfirmed() : error} />
  </div>
</Dialog>
