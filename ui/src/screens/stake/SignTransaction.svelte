<script lang="ts">
  import type { Transaction, UiError, WalletResult } from "$api";
  import { onDestroy, onMount } from "svelte";

  import { asUiError } from "../../backend/errors";
  import Button from "../../components/Button.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import HexText from "../../components/HexText.svelte";
  import ShowFile from "../../components/ShowFile.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { focused } from "./focus";
  import SentQuestion from "./SentQuestion.svelte";
  import TransactionValues from "./TransactionValues.svelte";

  /** Hands one transaction to the owner's wallet. It leaves by one way only, so that it is not sent twice. */
  let {
    transaction,
    onlyBrowser = false,
    hint = t("sign.fromAddress"),
    direct,
    onresult,
    onleave,
  }: {
    transaction: Transaction;
    /** Whether its sender must be enforced, which a file or copied values cannot do. */
    onlyBrowser?: boolean;
    /** Sentence about that sender. */
    hint?: string;
    /** Whether the owner has chosen the browser already. For a Safe, they still get the choice. */
    direct: boolean;
    /** Gets the word of the wallet or of the owner, also after this component is gone. Another result can follow `unknown`. */
    onresult: (result: WalletResult) => void;
    /** Gets `true` before the transaction leaves the window, and `false` if that has failed. */
    onleave?: (left: boolean) => void;
  } = $props();
  type Way = "browser" | "safe" | "values";
  const { backend, practice, server } = useApp();
  let stage = $state<"choosing" | "saving" | Way | "unknown" | "sent">("choosing");
  let path = $state<string | null>(null);
  let error = $state.raw<UiError | null>(null);
  const ways = $derived.by((): Way[] => {
    if (onlyBrowser || practice !== null) return ["browser"];
    return transaction.from_safe ? ["safe", "browser", "values"] : ["browser", "safe", "values"];
  });

  function finish(result: WalletResult, report = onresult): void {
    [stage, path] = [result.kind === "not_sent" ? "choosing" : result.kind, null];
    report(result);
  }

  async function leave(way: Way): Promise<void> {
    const [report, left] = [onresult, onleave];
    [stage, error] = [way === "safe" ? "saving" : way, null];
    left?.(true);
    try {
      if (way === "browser") finish(await backend.signInBrowser(transaction), report);
      if (way !== "safe") return;
      path = await backend.saveTransaction(transaction, "safe");
    } catch (thrown) {
      error = asUiError(thrown);
    }
    stage = path === null ? "choosing" : "safe";
    if (path === null) left?.(false);
  }

  async function savePlain(): Promise<void> {
    try {
      [path, error] = [await backend.saveTransaction(transaction, "plain"), null];
    } catch (thrown) {
      error = asUiError(thrown);
    }
  }

  function cancel(): void {
    backend.cancelSigning().catch((thrown: unknown) => (error = asUiError(thrown)));
  }
  onMount(() => {
    // A server has written the sheet, so the owner first reads what the app has decoded.
    if (direct && !server.isUsed && ways[0] === "browser") void leave("browser");
  });
  onDestroy(() => {
    if (stage === "browser") cancel();
  });
</script>

<div class="stack">
  {#if practice === null && stage !== "sent"}
    <div class="decoded">
      <p class="small muted">{t("sign.decoded")}</p>
      <p><HexText text={transaction.title} /></p>
    </div>
    {#if server.isUsed}<p><strong>{t("server.compare")}</strong></p>{/if}
  {/if}
  {#if practice !== null && stage !== "sent"}
    <div>
      <Button kind="first" disabled={stage === "browser"} onclick={() => void leave("browser")}>{t("demo.pay")}</Button>
    </div>
  {:else if stage === "choosing" || stage === "saving"}
    <p tabindex="-1" {@attach focused}>
      {onlyBrowser ? hint : transaction.from_safe ? t("sign.chooseSafe") : t("sign.choose")}
    </p>
    <div class="buttons">
      {#each ways as way, position (way)}
        <Button kind={position === 0 ? "first" : "plain"} disabled={stage === "saving"} onclick={() => void leave(way)}>
          {t(`sign.way.${way}`)}
        </Button>
      {/each}
    </div>
  {:else}
    {#key stage}<p tabindex="-1" {@attach focused}><strong>{t(`sign.stage.${stage}`)}</strong></p>{/key}
    {#if stage === "values"}
      <TransactionValues {transaction} copies />
      {#if path === null}<div><Button small onclick={() => void savePlain()}>{t("sign.savePlain")}</Button></div>{/if}
    {/if}
    {#if path !== null}<p><span class="number">{path}</span> <ShowFile saved {path} /></p>{/if}
    {#if !onlyBrowser && (stage === "browser" || stage === "safe")}
      <Disclosure title={t("sign.compare")} open={stage === "browser"}>
        <TransactionValues {transaction} />
      </Disclosure>
    {/if}
    {#if stage === "browser"}
      <div><Button onclick={cancel}>{t("sign.stop")}</Button></div>
    {:else if stage !== "sent"}
      <SentQuestion onanswer={finish} />
    {/if}
  {/if}
  <ErrorCard {error} />
</div>

<style>
  /* As wide as the summary before it. */
  :global(dialog[open]:has(.decoded)) {
    width: min(50rem, 100vw - 2rem);
  }
  .decoded {
    padding: var(--space-2) var(--space-4);
    border-radius: var(--radius-card);
    background: var(--bg);
  }
  .decoded,
  .number {
    overflow-wrap: anywhere;
  }
</style>
