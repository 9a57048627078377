<script lang="ts">
  import type { ClusterView, Dependency, OperatorStatus } from "$api";

  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { canDescribe, partOf, partWord } from "../../model/diversity";
  import { Query } from "../../model/query.svelte";
  import { operatorTitle } from "../../model/words";

  /** Part of an operator's node: what is known about it, and the effect of another one. */
  let {
    cluster,
    seat,
    on,
    onclose,
  }: {
    cluster: ClusterView;
    seat: OperatorStatus;
    on: Dependency;
    onclose: () => void;
  } = $props();
  const { backend } = useApp();
  const trial = new Query(backend, "diversity");
  const description = new Query(backend, "describe_operator");
  const name = $derived(operatorTitle(seat));
  const part = $derived(partOf(cluster, seat, on));
  let value = $state("");
  const isEmpty = $derived(value.trim() === "");

  const known = $derived.by(() => {
    switch (part.source) {
      case "measured":
        return t("part.measured", { names: part.names ?? "" });
      case "reported":
        return t("part.reported", { names: part.names ?? "", name });
      case "owner":
        return t("part.described", { names: part.names ?? "" });
      case null:
        return t("part.notKnown");
    }
  });
  const isClient = $derived(on === "consensus_client" || on === "execution_client");
  const hint = $derived(isClient ? t("part.clientHint") : null);

  async function tryOut(): Promise<void> {
    await trial.ask({ cluster: cluster.id, what_if: { operator: seat.number, on, value } });
  }

  async function describe(text: string): Promise<void> {
    await description.ask({ cluster: cluster.id, operator: seat.number, on, value: text });
    if (description.answer.kind === "done") value = "";
  }
</script>

<Dialog title={t("part.title", { part: partWord(on), name })} {onclose}>
  <div class="stack gap-4">
    <p>{known}</p>
    <Form>
      <TextField label={t("part.another")} {hint} bind:value />
      <div class="buttons">
        <Button submits kind="first" disabled={isEmpty} onclick={() => void tryOut()}>{t("part.whatIf")}</Button>
        {#if canDescribe(seat, on)}
          <Button disabled={isEmpty} onclick={() => void describe(value)}>{t("part.describe")}</Button>
          {#if part.source === "owner"}<Button kind="quiet" onclick={() => void describe("")}>
              {t("part.forget")}
            </Button>{/if}
        {/if}
      </div>
    </Form>
    <div class="stack" role="status">
      {#if trial.answer.kind === "done"}
        {@const { verdict, replay } = trial.answer.reply}
        <p class="lead">{verdict.sentence}</p>
        <p>{verdict.summary}</p>
        {#if replay !== null}<p>{t("part.replay", { sentence: replay.sentence })}</p>{/if}
      {/if}
      {#if description.answer.kind === "done"}<p>{seat.me ? t("part.storedOwn") : t("part.stored")}</p>{/if}
    </div>
    {#if trial.busy}<Skeleton rows={2} />{/if}
    <ErrorCard error={trial.error} />
    <ErrorCard error={description.error} />
  </div>
</Dialog>
