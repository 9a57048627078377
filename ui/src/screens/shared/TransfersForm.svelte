<script lang="ts">
  import type { SharedAction, SharedStakeView } from "$api";

  import Confirmation from "../../components/Confirmation.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import Form from "../../components/Form.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { assignmentError, exactEther, namesAt, weiIn } from "./words";

  /** Choices of a payout or a refund: the owners of money of unknown origin, and the members who are paid into reserves. */
  let {
    shared,
    kind,
    busy,
    onready,
  }: {
    shared: SharedStakeView;
    kind: "payout" | "refund" | "refund_excess";
    busy: boolean;
    onready: (action: SharedAction) => void;
  } = $props();
  const { members, unknown_origin_wei: unknown } = $derived(shared);
  const typed = $state<Record<number, string>>({});
  const ticked = $state<Record<number, boolean>>({});
  // The fields disappear if the node explains the money meanwhile.
  const assigned: Record<number, string> = $derived(unknown === null ? {} : typed);

  function propose(): void {
    const positions = members.map(({ position }) => position);
    const reserved = positions.filter((position) => ticked[position]);
    const assignment = positions
      .map((position) => ({ position, amount_wei: weiIn(assigned[position] ?? "") ?? "0" }))
      .filter((one) => one.amount_wei !== "0");
    onready({
      kind: "propose",
      proposal:
        kind === "payout"
          ? { kind, reserved }
          : { kind: "refund", only_excess: kind === "refund_excess", assignment, reserved },
    });
  }
</script>

<Form>
  <p>{t(`shared.purpose.${kind}`)}</p>
  {#if kind !== "payout" && unknown !== null}
    <p><strong>{t("shared.form.assign", { amount: exactEther(shared, unknown) })}</strong></p>
    <p>{t(`shared.form.enter.${kind}`)}</p>
    <div class="amounts">
      {#each members as { position } (position)}
        <TextField
          label={t("shared.form.sentBy", { name: namesAt(shared, [position]) })}
          placeholder="0"
          bind:value={() => typed[position] ?? "", (text) => (typed[position] = text)}
        />
      {/each}
    </div>
  {/if}
  <Disclosure title={t("shared.form.rejects")} open={kind === "payout"}>
    <p>{t("shared.form.reserveText")}</p>
    {#each members as { position } (position)}
      <Confirmation
        text={t("shared.form.reserve", { name: namesAt(shared, [position]) })}
        bind:checked={() => ticked[position] ?? false, (checked) => (ticked[position] = checked)}
      />
    {/each}
  </Disclosure>
  <SubmitButton
    kind="first"
    {busy}
    missing={assignmentError(shared, Object.values(assigned))}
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
