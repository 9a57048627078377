<script lang="ts">
  import type { StakeKind } from "$api";
  import { onDestroy, onMount } from "svelte";

  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Notice from "../../components/Notice.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import TypedPhrase from "../../components/TypedPhrase.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { amountIn, gweiIn, unitOf } from "../../model/currency";
  import RealMoney from "../RealMoney.svelte";
  import { focused } from "./focus";
  import { StakeOrder } from "./order.svelte";
  import SignTransaction from "./SignTransaction.svelte";

  /** One transaction: its amount or target, its explanation, and its way to the wallet. */
  let {
    kind,
    validator,
    most = null,
    targets = [],
    anyway = false,
    onclose,
  }: {
    kind: StakeKind;
    /** Public key. */
    validator: string;
    /** Largest amount, in Gwei. */
    most?: string | null;
    /** Validators that can take the stake. */
    targets?: readonly string[];
    /** Whether the owner has called the operator who announced this deposit. */
    anyway?: boolean;
    onclose: () => void;
  } = $props();
  /** Time for which a checked transaction waits for the choice of a way. */
  const FRESH_MS = 300_000;
  const { backend, clock, node, toasts, validators } = useApp();
  const order = new StakeOrder(backend, ({ message, remedy }) => {
    toasts.show(`${message} ${remedy}`);
  });
  const step = $derived(order.step);
  const network = $derived(node.view?.network?.name ?? "");
  let typed = $state("");
  let target = $state<string | null>(null);
  const hasAmount = $derived(kind === "add" || kind === "withdraw");
  const hasForm = $derived(hasAmount || kind === "move");
  const amount = $derived(hasAmount ? gweiIn(network, typed) : null);
  const missing = $derived.by(() => {
    if (!hasAmount) return target === null ? t("stake.needsTarget") : null;
    if (amount === null) return t("stake.needsAmount");
    return most !== null && BigInt(amount) > BigInt(most)
      ? t("stake.tooMuch", { amount: amountIn(network, amount) })
      : null;
  });

  const explain = (): void => void order.explain({ kind, validator, amount, target, anyway });
  function restart(): void {
    order.restart();
    if (!hasForm) explain();
  }
  onMount(restart);
  $effect(() =>
    step.kind === "signing"
      ? clock.every(FRESH_MS, () => {
          order.expire();
        })
      : undefined,
  );
  onDestroy(() => {
    order.close();
  });
</script>

<Dialog title={step.kind === "asking" ? t(`stake.action.${kind}`) : step.reply.title} {onclose}>
  <div class="stack">
    {#if step.kind === "signing"}
      <SignTransaction
        transaction={step.transaction}
        onresult={(result) => void order.report(result)}
        onleave={(left) => {
          order.leave(left);
        }}
      />
      {#if step.reply.request === null}<p>{t("stake.notFollowed")}</p>{/if}
    {:else if step.kind === "not_sent"}
      <p tabindex="-1" {@attach focused}><strong>{t("stake.notSent")}</strong></p>
      <div><Button disabled={order.busy} onclick={() => void order.confirm(step)}>{t("error.retry")}</Button></div>
    {:else if step.kind === "explained"}
      <ul class="stack gap-2" tabindex="-1" {@attach focused}>
        {#each step.reply.effects as effect, position (position)}<li>{effect}</li>{/each}
      </ul>
      {#each step.reply.warnings as warning, position (position)}<Notice tone="warning"><p>{warning}</p></Notice>{/each}
      {#if kind === "deposit" || kind === "add" || kind === "move"}<RealMoney
          test={node.view?.network?.test ?? false}
        />{/if}
      {#if kind === "compound" || kind === "force_exit" || kind === "move"}
        <TypedPhrase
          phrase={t(`stake.phrase.${kind}`)}
          act={t("stake.confirm")}
          busy={order.busy}
          onact={() => void order.confirm(step)}
          other={back}
        />
      {:else}
        <div class="buttons">
          {@render back()}
          <Button kind="first" disabled={order.busy} onclick={() => void order.confirm(step)}>
            {t("stake.confirm")}
          </Button>
        </div>
      {/if}
    {:else if hasForm}
      <Form>
        {#if hasAmount}
          <TextField
            label={t("stake.amount", { unit: unitOf(network) })}
            hint={most === null ? null : t("stake.most", { amount: amountIn(network, most) })}
            bind:value={typed}
          />
        {:else}
          <select aria-label={t("stake.target")} bind:value={target}>
            <option value={null} disabled>{t("stake.target")}</option>
            {#each targets as index (index)}<option value={index}>{validators.nameOf(index)}</option>{/each}
          </select>
        {/if}
        <SubmitButton
          kind="first"
          busy={order.busy}
          {missing}
          next={amount === null ? "" : t("stake.typed", { amount: amountIn(network, amount) })}
          onclick={explain}
        >
          {t("setup.next")}
        </SubmitButton>
      </Form>
    {/if}
    {#if order.busy && (step.kind === "asking" || step.kind === "explained")}<p role="status">
        {t("stake.checking")}
      </p>{/if}
    {#if step.kind === "signing" || step.kind === "not_sent" || (step.kind === "asking" && hasForm)}
      <ErrorCard error={order.error} />
    {:else}
      <ErrorCard error={order.error} onretry={restart} />
    {/if}
  </div>
</Dialog>

{#snippet back()}
  <Button disabled={order.busy} onclick={hasForm ? restart : onclose}>
    {hasForm ? t("setup.back") : t("exit.keep")}
  </Button>
{/snippet}

<style>
  li {
    overflow-wrap: anywhere;
  }
</style>
