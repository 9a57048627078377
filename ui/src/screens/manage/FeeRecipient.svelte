<script lang="ts">
  import type { ClusterView } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Confirmation from "../../components/Confirmation.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Facts from "../../components/Facts.svelte";
  import Form from "../../components/Form.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { signaturesNeeded } from "../../model/share";
  import { operatorName } from "../../model/words";

  /** Fee recipient of a cluster, and the proposal for another one. */
  let { cluster }: { cluster: ClusterView } = $props();
  const app = useApp();
  const known = new Query(app.backend, "cluster");
  const proposal = new Query(app.backend, "set_fee_recipient");
  const withdrawal = new Query(app.backend, "set_fee_recipient");
  // The cluster is a new object in every view, but these values stay.
  const id = $derived(cluster.id);
  const paid = $derived([...new Set((known.latest?.validators ?? []).map((one) => one.fee_recipient))]);
  // An accepted proposal stays in the view for a moment.
  const proposed = $derived.by(() => {
    const address = cluster.fee_wish?.fee_recipient ?? null;
    return address !== null && paid.includes(address) ? null : address;
  });
  const proposers = $derived(
    cluster.seats.filter(({ number }) => cluster.fee_wish?.operators.includes(number) ?? false),
  );
  const joined = $derived(proposers.some((seat) => seat.me));
  const charon = $derived(cluster.seats.filter(({ client }) => client === "charon").map(operatorName));
  let opened = $state<boolean | null>(null);
  let address = $state("");
  // A confirmation is for one address.
  let confirmed = $state<string | null>(null);
  const sure = $derived(confirmed === address);

  const open = $derived(opened ?? (proposed !== null && !joined));
  $effect(() => {
    // The operators may have accepted the proposal.
    void proposed;
    if (!app.node.stale) void known.ask({ cluster: id });
  });

  const facts = $derived.by(() => {
    const fact = (term: string, value: string) => ({ term, value, mono: true, copy: value });
    const now = fact(t("feeRecipient.now"), paid.join(", "));
    if (proposed === null) return [now];
    return [
      now,
      fact(
        t("feeRecipient.proposed", {
          names: proposers.map(operatorName).join(", "),
          needed: signaturesNeeded(cluster),
        }),
        proposed,
      ),
    ];
  });
  const missing = $derived(
    address.trim() === "" ? t("feeRecipient.needsAddress") : sure ? null : t("form.needsConfirmation"),
  );

  async function propose(): Promise<void> {
    await proposal.ask({ cluster: id, fee_recipient: address.trim(), withdraw: false });
    if (proposal.answer.kind !== "done") return;
    [address, confirmed] = ["", null];
    await known.ask({ cluster: id });
  }
</script>

<!-- The node shows the proposal with the most votes. The owner may have another one. -->
{#snippet withdraw()}
  <Button
    small
    disabled={withdrawal.busy}
    onclick={() => void withdrawal.ask({ cluster: id, fee_recipient: "", withdraw: true })}
  >
    {t("feeRecipient.withdraw")}
  </Button>
{/snippet}

<Card>
  <div class="stack">
    {#if known.error !== null}<ErrorCard error={known.error} />{:else if known.latest === null}<Skeleton
        rows={1}
      />{:else}<Facts {facts} />{/if}
    {#if proposed !== null && joined}
      <div>{@render withdraw()}</div>
    {:else if withdrawal.answer.kind === "done"}
      <p role="status">{t("feeRecipient.withdrawn")}</p>
    {/if}
    <ErrorCard error={withdrawal.error} />
    <p>{t("feeRecipient.text", { needed: signaturesNeeded(cluster), operators: cluster.seats.length })}</p>
    {#if paid.length > 1}<p><strong>{t("feeRecipient.several")}</strong></p>{/if}
    {#if charon.length > 0}
      <p class="muted">
        {t("feeRecipient.charon", { names: charon.join(", ") })}
        <a href={href({ name: "settings", tab: "privacy", part: "obol-api" })}>{t("obolApi.title")}</a>.
      </p>
    {/if}
    <Disclosure title={t("feeRecipient.change")} bind:open={() => open, (now) => (opened = now)}>
      <Form>
        {#if proposed !== null && !joined}
          <div>
            <Button small onclick={() => (address = proposed)}>{t("feeRecipient.same")}</Button>
            {@render withdraw()}
          </div>
        {/if}
        <TextField mono label={t("feeRecipient.address")} hint={t("feeRecipient.hint")} bind:value={address} />
        <Confirmation
          text={t("feeRecipient.statement")}
          bind:checked={() => sure, (now) => (confirmed = now ? address : null)}
        />
        <ErrorCard error={proposal.error} />
        <p role="status">
          {#if proposal.answer.kind === "done"}{proposal.answer.reply.agreed
              ? t("feeRecipient.agreed")
              : t("feeRecipient.noted")}{/if}
        </p>
        <SubmitButton busy={proposal.busy} {missing} onclick={() => void propose()}>
          {t("feeRecipient.propose")}
        </SubmitButton>
      </Form>
    </Disclosure>
  </div>
</Card>

<style>
  p {
    overflow-wrap: anywhere;
  }
</style>
