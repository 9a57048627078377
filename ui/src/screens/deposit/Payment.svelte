<script lang="ts">
  import type { DepositCheck, FollowedRequest } from "$api";

  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Notice from "../../components/Notice.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import MissingClient from "../shared/MissingClient.svelte";
  import type { DepositOrder, PaymentWay } from "../stake/order.svelte";
  import Requests from "../stake/Requests.svelte";
  import { waysOf } from "./deposit";
  import OverrideCheck from "./OverrideCheck.svelte";

  /**
   * Asks the node whether the next deposit is safe to make, and shows either a button for each way to pay, or the
   * reason why not. It never shows the withdrawal address, which the payer must take from a wallet.
   */
  let {
    cluster = null,
    keyshares = null,
    pending,
    isOwner = true,
    isFirst = true,
    disabled = false,
    onchoose,
  }: {
    cluster?: string | null;
    /** The path of the key shares file from an SSV key ceremony. Used instead of `cluster`. */
    keyshares?: string | null;
    /** Earlier deposits that aren't final yet. */
    pending: readonly FollowedRequest[];
    /** Whether the withdrawal address is the user's, so that they can pay from it. */
    isOwner?: boolean;
    /** Whether this is the validators' first deposit. */
    isFirst?: boolean;
    disabled?: boolean;
    onchoose: (order: DepositOrder) => void;
  } = $props();

  const { backend, practice } = useApp();
  const checkQuery = new Query(backend, "check_deposit");

  // Each check loads the whole deposit queue. Deriving these values keeps a status update from repeating the check
  // unless one of them has changed.
  const clusterId = $derived(cluster);
  const keysharesPath = $derived(keyshares);
  const pendingCount = $derived(pending.length);
  let overrides = $state.raw<DepositCheck[]>([]);
  const runCheck = (): void => void checkQuery.ask({ cluster: clusterId, keyshares: keysharesPath, overrides });
  $effect(() => {
    // This is always true. Reading the count repeats the check whenever the number of pending deposits changes.
    if (pendingCount >= 0) runCheck();
  });

  /** The result of the check. "manager" means that the deposit goes through an Obol Validator Manager contract. */
  const verdict = $derived(checkQuery.answer.kind === "done" ? checkQuery.answer.reply : null);

  function isOffered(way: PaymentWay): boolean {
    if (way === "sender") return isOwner;
    return way !== "launchpad" || practice === null;
  }

  /** A refusal that can't be overridden is shown as a wait, not as a warning, while other deposits are pending. */
  const isWaiting = $derived(verdict?.kind === "refuse" && verdict.overridable === undefined && pendingCount > 0);
</script>

<div class="stack">
  {#if checkQuery.busy}<p role="status">{t("stake.checking")}</p>{/if}
  <ErrorCard error={checkQuery.error} onretry={runCheck} />
  {#if verdict !== null}
    {#if verdict.kind !== "pay" && !isWaiting}
      <Notice tone="warning"><p>{verdict.reason}</p></Notice>
    {/if}
    {#if verdict.kind === "pay" || verdict.kind === "manager"}
      {const { validator } = $derived(verdict.next)}
      {const ways = $derived(waysOf(verdict).filter(isOffered))}
      <p>{ways.includes("sender") ? t("pay.fromAddress") : t("pay.pasteFirst")}</p>
      <!-- The best way gets the primary button in a row of its own. Any others share a second row. -->
      {#each [ways.slice(0, 1), ways.slice(1)].filter((row) => row.length > 0) as row, position (position)}
        <div class="buttons gap-2">
          {#each row as way (way)}
            <Button
              kind={position === 0 ? "first" : "plain"}
              small={position > 0}
              {disabled}
              onclick={() => {
                onchoose({ validator, way, overrides });
              }}
            >
              {way === "sender" && pendingCount > 0 ? t("deposit.next") : t(`pay.way.${way}`)}
            </Button>
          {/each}
        </div>
      {/each}
      <!-- The payer may never have seen the plan's risks, for example if the cluster was imported. -->
      {#if isFirst}<p class="small">{t("risk.izar")}</p>{/if}
    {/if}
  {/if}
  {#if verdict?.kind === "unknown" && isFirst}<MissingClient />{/if}
  {#if pending.length > 0}<Requests requests={pending} />{/if}
  {#if verdict !== null && verdict.kind !== "pay" && verdict.kind !== "manager"}
    <div class="row">
      {#if isWaiting}<p class="small muted" role="status">{verdict.reason}</p>{/if}
      <Button kind={isWaiting ? "quiet" : "plain"} small onclick={runCheck}>{t("pay.checkAgain")}</Button>
    </div>
  {/if}
  {#if verdict?.kind === "refuse"}
    <OverrideCheck check={verdict.overridable} onoverride={(check) => (overrides = [...overrides, check])} />
  {/if}
</div>

<style>
  p {
    max-width: 46rem;
    overflow-wrap: anywhere;
  }
</style>
