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

  /** Sheet of a transaction for SSV Network, and then the wallet. */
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
    /** A function gets it once the owner has confirmed. With its `null`, the sheet stays. */
    transaction: Transaction | (() => Promise<Transaction | null>);
    network: string;
    phrase?: string | null;
    /** Failure that does not stop the transaction. */
    error?: UiError | null;
    /** The owner has accepted the sheet. */
    onconfirmed?: (transaction: Transaction) => void;
    /** Gets the wait for the block, which the page shows. */
    onsent: (wait: Waiting) => void;
    onclose: () => void;
    /** Further warnings. */
    children?: Snippet;
  } = $props();
  const { clock, server } = useApp();
  let signing = $state.raw<{ transaction: Transaction; direct: boolean } | null>(null);
  let busy = $state(false);
  let isRefused = $state(false);
  const test = $derived(network !== "mainnet");
  /** A wallet can answer after the dialog is gone. */
  let forMs = BLOCK_MS;
  const known = $derived(typeof transaction === "function" ? null : transaction);

  async function confirm(direct: boolean): Promise<void> {
    busy = true;
    forMs = explanation.sheet?.block_ms ?? BLOCK_MS;
    const read = { network, test, sheet: explanation.sheet, byServer: server.isUsed };
    const confirmed = typeof transaction === "function" ? await transaction() : transaction;
    isRefused = confirmed !== null && !allowsChain(read, confirmed.chain_id);
    if (confirmed !== null && !isRefused) {
      signing = { transaction: confirmed, direct };
      onconfirmed?.(confirmed);
    }
    busy = false;
  }
</script>

<Dialog title={(explanation.sheet ?? explanation).title} {onclose}>
  <div class="stack">
    {#if signing === null}
      {@const pays = known?.value_wei !== "0"}
      <Sheet {explanation} {network} {test} {pays} risks={server.isUsed && pays ? [t("server.feeRisk")] : []} />
      {@render children?.()}
      <SheetButtons
        ways={known?.from_safe ? "choice" : "any"}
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
    <ErrorCard error={isRefused ? notAsConfirmed() : error} />
  </div>
</Dialog>
