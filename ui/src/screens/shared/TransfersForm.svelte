<script lang="ts">
  import type { SharedAction, SharedIntent, SharedStakeView } from "$api";

  import Confirmation from "../../components/Confirmation.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import Form from "../../components/Form.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { assignmentError, exactEther, namesAt, settlementError, weiIn } from "./words";

  /**
   * The form for proposing a payout, a settlement or a refund from a shared stake's Safe. For a settlement, the user
   * enters each member's amount, and for a refund, who sent any money from an unknown sender. They can also choose
   * members whose money goes to a reserve, which holds it for them while their wallet can't receive ETH.
   */
  let {
    shared,
    kind,
    busy,
    onready,
  }: {
    shared: SharedStakeView;
    kind: "payout" | "settlement" | "refund" | "refund_excess";
    busy: boolean;
    onready: (action: SharedAction) => void;
  } = $props();
  const { members, unknown_origin_wei: unknownWei } = $derived(shared);
  // Both are keyed by the member's position.
  const typedAmounts = $state<Record<number, string>>({});
  const usesReserve = $state<Record<number, boolean>>({});
  // A refund's fields disappear if the node identifies the sender in the meantime, so ignore what was typed in them.
  const hasAmounts = $derived(kind === "settlement" || (kind !== "payout" && unknownWei !== null));
  const enteredAmounts: Record<number, string> = $derived(hasAmounts ? typedAmounts : {});
  const amountsError = $derived(kind === "settlement" ? settlementError : assignmentError);

  function intent(): SharedIntent {
    const positions = members.map(({ position }) => position);
    const reserved = positions.filter((position) => usesReserve[position]);
    const amounts = positions
      .map((position) => ({ position, amount_wei: weiIn(enteredAmounts[position] ?? "") ?? "0" }))
      .filter((entry) => entry.amount_wei !== "0");

    if (kind === "payout") return { kind, reserved };
    if (kind === "settlement") return { kind, amounts, reserved };
    return { kind: "refund", only_excess: kind === "refund_excess", assignment: amounts, reserved };
  }

  function propose(): void {
    onready({ kind: "propose", proposal: intent() });
  }
</script>

<Form>
  <p>{t(`shared.purpose.${kind}`)}</p>
  {#if kind === "settlement"}
    <p>{t("shared.form.enter.settlement", { amount: exactEther(shared, shared.balance_wei ?? "0") })}</p>
  {:else if kind !== "payout" && unknownWei !== null}
    <p><strong>{t("shared.form.assign", { amount: exactEther(shared, unknownWei) })}</strong></p>
    <p>{t(`shared.form.enter.${kind}`)}</p>
  {/if}
  {#if hasAmounts}
    <div class="amounts">
      {#each members as { position } (position)}
        <TextField
          label={t(kind === "settlement" ? "shared.form.owedTo" : "shared.form.sentBy", {
            name: namesAt(shared, [position]),
          })}
          placeholder="0"
          bind:value={() => typedAmounts[position] ?? "", (text) => (typedAmounts[position] = text)}
        />
      {/each}
    </div>
  {/if}
  <Disclosure title={t("shared.form.rejects")} open={kind === "payout"}>
    <p>{t("shared.form.reserveText")}</p>
    {#each members as { position } (position)}
      <Confirmation
        text={t("shared.form.reserve", { name: namesAt(shared, [position]) })}
        bind:checked={() => usesReserve[position] ?? false, (checked) => (usesReserve[position] = checked)}
      />
    {/each}
  </Disclosure>
  <SubmitButton
    kind="first"
    {busy}
    missing={amountsError(shared, Object.values(enteredAmounts))}
    next={t("shared.form.next")}
    onclick={propose}
  >
    {t("setup.next")}
  </SubmitButton>
</Form>

<style>
  .amounts {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(12rem, 1fr));
    gap: var(--space-3);
  }
</style>
