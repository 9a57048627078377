<script lang="ts" module>
  import type { SsvChange } from "$api";

  /** Change that the owner has begun. A replacement begins with a removal. */
  export type Begun = { act: SsvChange["kind"] | "replace"; subject: string; operators: number[] };
</script>

<script lang="ts">
  import { onMount } from "svelte";

  import Dialog from "../../components/Dialog.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import type { SsvModel } from "../../model/ssv.svelte";
  import BalanceDays from "./BalanceDays.svelte";
  import PreparedTransaction from "./PreparedTransaction.svelte";
  import TaskStatus from "./TaskStatus.svelte";

  /** One transaction for registered validators: its input, the node's explanation, and the wallet. */
  let { begun, network, model, onclose }: { begun: Begun; network: string; model: SsvModel; onclose: () => void } =
    $props();
  const STEPS = ["shares", "remove", "register", "withdraw"] as const;
  let days = $state("180");
  let address = $state("");
  let stage = $state<"asking" | "checked" | "sent">("asking");

  const { act } = $derived(begun);
  const change = $derived.by((): SsvChange => {
    if (act === "add_balance" || act === "reactivate") return { kind: act, days: Number(days) };
    if (act === "fee_recipient") return { kind: act, address: address.trim() };
    return { kind: act === "replace" ? "remove" : act };
  });
  const hasForm = $derived("days" in change || "address" in change || act === "replace");
  /** The node keeps the transaction of an earlier dialog until the next task starts. */
  const prepared = $derived(stage === "asking" ? undefined : model.reply?.prepared);

  async function prepare(): Promise<void> {
    stage = "asking";
    await model.start(network, { kind: "prepare", subject: begun.subject, operators: begun.operators, change });
    if (model.error === null) stage = "checked";
  }
  onMount(() => {
    if (!hasForm) void prepare();
  });
</script>

<Dialog title={prepared?.transaction.title ?? t(`ssv.act.${act}`)} {onclose}>
  <div class="stack gap-4">
    {#if prepared === undefined}
      <Form>
        {#if "days" in change}
          <BalanceDays bind:days />
        {:else if act === "fee_recipient"}
          <TextField required mono label={t("ssv.newRecipient")} bind:value={address} />
        {:else if act === "replace"}
          <p>{t("ssv.replace.text")}</p>
          <ol class="stack gap-2">
            {#each STEPS as step (step)}<li>{t(`ssv.replace.${step}`)}</li>{/each}
          </ol>
        {/if}
        {#if stage === "checked"}<TaskStatus {model} task="watch" />{/if}
        <ErrorCard error={model.error} />
        {#if hasForm || !model.busy}
          <SubmitButton
            kind="first"
            busy={model.busy}
            missing={act === "fee_recipient" && address.trim() === "" ? t("ssv.needsRecipient") : null}
            onclick={() => void prepare()}
          >
            {act === "replace" ? t("ssv.replace.begin") : hasForm ? t("setup.next") : t("error.retry")}
          </SubmitButton>
        {/if}
      </Form>
    {:else}
      <PreparedTransaction {prepared} {network} onsent={() => (stage = "sent")} />
      {#if stage === "sent"}<p role="status">{act === "exit" ? t("ssv.exitSent") : t("ssv.changeSent")}</p>{/if}
    {/if}
  </div>
</Dialog>

<style>
  ol {
    padding-left: var(--space-5);
    list-style: decimal;
  }
  li {
    overflow-wrap: anywhere;
  }
</style>
