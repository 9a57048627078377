<script lang="ts" module>
  import type { SsvChange } from "$api";

  /** Change that the owner has begun. A replacement begins with a removal. */
  export type Begun = { act: SsvChange["kind"] | "replace"; subject: string; operators: number[] };
</script>

<script lang="ts">
  import { onMount } from "svelte";

  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Notice from "../../components/Notice.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import TypedPhrase from "../../components/TypedPhrase.svelte";
  import { count, t } from "../../lib/messages";
  import type { SsvModel } from "../../model/ssv.svelte";
  import RealMoney from "../RealMoney.svelte";
  import { focused } from "../stake/focus";
  import SignTransaction from "../stake/SignTransaction.svelte";
  import TaskStatus from "./TaskStatus.svelte";

  /** One transaction for registered validators: its input, the node's explanation, and the wallet. */
  let { begun, network, model, onclose }: { begun: Begun; network: string; model: SsvModel; onclose: () => void } =
    $props();
  const DAYS = ["90", "180", "365"] as const;
  const STEPS = ["shares", "remove", "register", "withdraw"] as const;
  let days = $state<(typeof DAYS)[number]>("180");
  let address = $state("");
  let stage = $state<"asking" | "checked" | "signing" | "sent">("asking");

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
  function sign(): void {
    stage = "signing";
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
          <div class="row">
            <strong>{t("ssv.days")}</strong>
            <Segmented
              legend={t("ssv.days")}
              options={DAYS.map((value) => ({ value, label: count("time.days", Number(value)) }))}
              value={days}
              onchange={(chosen) => {
                days = chosen;
              }}
            />
          </div>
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
    {:else if stage === "checked"}
      <ul class="stack gap-2" tabindex="-1" {@attach focused}>
        {#each prepared.effects as effect, position (position)}<li>{effect}</li>{/each}
      </ul>
      {#each prepared.warnings as warning, position (position)}<Notice tone="warning"><p>{warning}</p></Notice>{/each}
      {#if "days" in change}<RealMoney test={network !== "mainnet"} />{/if}
      {#if prepared.phrase === null}
        <div class="buttons"><Button kind="first" onclick={sign}>{t("stake.confirm")}</Button></div>
      {:else}
        <TypedPhrase phrase={prepared.phrase} act={t("stake.confirm")} busy={false} onact={sign} />
      {/if}
    {:else}
      <SignTransaction
        transaction={prepared.transaction}
        onresult={({ kind }) => {
          if (kind === "sent") stage = "sent";
        }}
      />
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
