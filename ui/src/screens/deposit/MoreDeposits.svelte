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

  /**
   * A form for depositing an amount that the cluster's deposit files don't cover. Each operator signs the new amount,
   * and the partial signatures are exchanged through Obol's API. The form is hidden while that API is turned off.
   */
  let { cluster, network, onstored }: { cluster: ClusterView; network: string; onstored: () => void } = $props();

  const app = useApp();
  const settings = followSettings(app);
  const isObolApiEnabled = $derived(settings.isSet("obol_api"));
  const signQuery = new Query(app.backend, "sign_deposits");
  const fetchQuery = new Query(app.backend, "fetch_deposits");
  let amountText = $state("");
  const amount = $derived(gweiIn(network, amountText));

  /** Previews the deposits without signing them. In these requests, an empty `validators` list means all validators. */
  const previewQuery = new Query(app.backend, "plan_deposits");

  // Every status update brings a new `cluster` object. Deriving the ID keeps that from repeating the request.
  const id = $derived(cluster.id);
  $effect(() => {
    if (amount !== null) void previewQuery.ask({ cluster: id, validators: [], amounts: [amount] });
  });

  const preview = $derived(amount !== null && previewQuery.answer.kind === "done" ? previewQuery.answer.reply : null);
  const busy = $derived(signQuery.busy || fetchQuery.busy);

  async function sign(): Promise<void> {
    // `seen` makes the node refuse to sign anything other than the previewed deposits.
    if (amount !== null && preview !== null)
      await signQuery.ask({ cluster: id, validators: [], amounts: [amount], seen: preview.hash });
  }

  async function collect(): Promise<void> {
    await fetchQuery.ask({ cluster: cluster.id });
    if ((fetchQuery.latest?.files.length ?? 0) > 0) onstored();
  }
</script>

{#if isObolApiEnabled}
  <Card title={t("moreDeposits.title")}>
    <div class="stack">
      <p>{t("moreDeposits.text")}</p>
      <Form>
        <TextField label={t("moreDeposits.amount", { unit: unitOf(network) })} bind:value={amountText} />
        <SubmitButton
          {busy}
          missing={preview === null ? t("moreDeposits.needsAmount") : null}
          next={preview?.sentences.join(" ") ?? ""}
          onclick={() => void sign()}
        >
          {t("moreDeposits.sign")}
        </SubmitButton>
      </Form>
      <div><Button disabled={busy} onclick={() => void collect()}>{t("moreDeposits.fetch")}</Button></div>
      <div role="status">
        {#if signQuery.answer.kind === "done"}<p>
            {count("moreDeposits.signed", signQuery.answer.reply.deposits)}
          </p>{/if}
        {#if fetchQuery.answer.kind === "done"}<p>{fetchedSummary(fetchQuery.answer.reply)}</p>{/if}
      </div>
      <ErrorCard error={amount === null ? null : previewQuery.error} />
      <ErrorCard error={signQuery.error} />
      <ErrorCard error={fetchQuery.error} />
    </div>
  </Card>
{/if}

<style>
  p {
    max-width: 46rem;
  }
</style>
