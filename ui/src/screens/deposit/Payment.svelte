<script lang="ts">
  import type { DepositCheck, FollowedRequest } from "$api";

  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Notice from "../../components/Notice.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import type { DepositOrder } from "../stake/order.svelte";
  import Requests from "../stake/Requests.svelte";
  import { overriding, waysOf } from "./deposit";
  import OverrideCheck from "./OverrideCheck.svelte";

  /** The node's verdict about the next deposit, and the ways to pay that it allows. It never shows the withdrawal address. */
  let {
    cluster = null,
    keyshares = null,
    pending,
    disabled = false,
    onchoose,
  }: {
    cluster?: string | null;
    /** Instead of a cluster: the file of a key ceremony in SSV Network. */
    keyshares?: string | null;
    /** Earlier deposits that are not final. */
    pending: readonly FollowedRequest[];
    disabled?: boolean;
    onchoose: (order: DepositOrder) => void;
  } = $props();
  const { backend, practice } = useApp();
  const check = new Query(backend, "check_deposit");
  // A check loads the whole deposit queue, so a new view with the same values must not repeat it.
  const id = $derived(cluster);
  const file = $derived(keyshares);
  const waiting = $derived(pending.length);
  let overrides = $state.raw<DepositCheck[]>([]);
  const ask = (): void => void check.ask({ cluster: id, keyshares: file, ...overriding(overrides) });
  $effect(() => {
    if (waiting >= 0) ask();
  });
  const verdict = $derived(check.answer.kind === "done" ? check.answer.reply : null);
  const isWaiting = $derived(verdict?.kind === "refuse" && verdict.overridable === undefined && waiting > 0);
</script>

<div class="stack">
  {#if check.busy}<p role="status">{t("stake.checking")}</p>{/if}
  <ErrorCard error={check.error} onretry={ask} />
  {#if verdict !== null}
    {#if verdict.kind !== "pay" && !isWaiting}
      <Notice tone="warning"><p>{verdict.reason}</p></Notice>
    {/if}
    {#if verdict.kind === "pay" || verdict.kind === "manager"}
      {@const { validator } = verdict.next}
      {@const ways = waysOf(verdict).filter((way) => practice === null || way !== "launchpad")}
      <p>{ways.includes("sender") ? t("pay.fromAddress") : t("pay.pasteFirst")}</p>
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
              {way === "sender" && waiting > 0 ? t("deposit.next") : t(`pay.way.${way}`)}
            </Button>
          {/each}
        </div>
      {/each}
    {/if}
  {/if}
  {#if pending.length > 0}<Requests requests={pending} />{/if}
  {#if verdict !== null && verdict.kind !== "pay" && verdict.kind !== "manager"}
    <div class="row">
      {#if isWaiting}<p class="small muted" role="status">{verdict.reason}</p>{/if}
      <Button kind={isWaiting ? "quiet" : "plain"} small onclick={ask}>{t("pay.checkAgain")}</Button>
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
