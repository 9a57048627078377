<script lang="ts">
  import type { ClusterView } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { gweiIn, unitOf } from "../../model/currency";
  import { Query } from "../../model/query.svelte";
  import { followSettings } from "../../model/settings.svelte";
  import { fetchedSummary } from "./more-deposits";

  /** Deposits of other amounts, which the operators sign through Obol's API. Hidden while that is off. */
  let { cluster, network, onstored }: { cluster: ClusterView; network: string; onstored: () => void } = $props();
  const app = useApp();
  const settings = followSettings(app);
  const isOn = $derived((settings.reply?.settings.obol_api ?? "") !== "");
  const signed = new Query(app.backend, "sign_deposits");
  const fetched = new Query(app.backend, "fetch_deposits");
  let typed = $state("");
  const amount = $derived(gweiIn(network, typed));
  const planned = new Query(app.backend, "plan_deposits");
  // The cluster is a new object in every view, but this value stays.
  const id = $derived(cluster.id);
  $effect(() => {
    if (amount !== null) void planned.ask({ cluster: id, validators: [], amounts: [amount] });
  });
  const shown = $derived(amount !== null && planned.answer.kind === "done" ? planned.answer.reply : null);
  const busy = $derived(signed.busy || fetched.busy);

  async function sign(): Promise<void> {
    if (amount !== null && shown !== null)
      await signed.ask({ cluster: id, validators: [], amounts: [amount], seen: shown.hash });
  }
  async function collect(): Promise<void> {
    await fetched.ask({ cluster: cluster.id });
    if ((fetched.latest?.files.length ?? 0) > 0) onstored();
  }
</script>

{#if isOn}
  <Card title={t("moreDeposits.title")}>
    <div class="stack">
      <p>{t("moreDeposits.text")}</p>
      <Form>
        <TextField label={t("moreDeposits.amount", { unit: unitOf(network) })} bind:value={typed} />
        <SubmitButton
          {busy}
          missing={shown === null ? t("moreDeposits.needsAmount") : null}
          next={shown?.sentences.join(" ") ?? ""}
          onclick={() => void sign()}
        >
          {t("moreDeposits.sign")}
        </SubmitButton>
      </Form>
      <div><Button disabled={busy} onclick={() => void collect()}>{t("moreDeposits.fetch")}</Button></div>
      <div role="status">
        {#if signed.answer.kind === "done"}<p>{count("moreDeposits.signed", signed.answer.reply.deposits)}</p>{/if}
        {#if fetched.answer.kind === "done"}<p>{fetchedSummary(fetched.answer.reply)}</p>{/if}
      </div>
      <ErrorCard error={amount === null ? null : planned.error} />
      <ErrorCard error={signed.error} />
      <ErrorCard error={fetched.error} />
    </div>
  </Card>
{/if}

<style>
  p {
    max-width: 46rem;
  }
</style>
