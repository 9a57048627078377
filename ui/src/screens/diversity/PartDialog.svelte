<script lang="ts">
  import { CLIENT_PARTS, type ClusterView, type Dependency, type OperatorStatus } from "$api";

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

  /**
   * A dialog about one thing that an operator's node depends `on`, such as its execution client. It shows what's known
   * about it. The user can enter another value, and either preview its effect on the cluster's diversity or save it.
   */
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
  const whatIfQuery = new Query(backend, "diversity");
  const saveQuery = new Query(backend, "describe_operator");
  const name = $derived(operatorTitle(seat));
  const part = $derived(partOf(cluster, seat, on));
  let value = $state("");
  const isEmpty = $derived(value.trim() === "");

  const knownText = $derived.by(() => {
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

  const isClient = $derived(CLIENT_PARTS.includes(on));
  const hint = $derived(isClient ? t("part.clientHint") : null);

  async function previewAlternative(): Promise<void> {
    await whatIfQuery.ask({ cluster: cluster.id, what_if: { operator: seat.number, on, value } });
  }

  /** Saves what the user knows about this dependency. An empty `text` removes the entry. */
  async function saveDescription(text: string): Promise<void> {
    await saveQuery.ask({ cluster: cluster.id, operator: seat.number, on, value: text });
    if (saveQuery.answer.kind === "done") value = "";
  }
</script>

<Dialog title={t("part.title", { part: partWord(on), name })} {onclose}>
  <div class="stack gap-4">
    <p>{knownText}</p>
    <Form>
      <TextField label={t("part.another")} {hint} bind:value />
      <div class="buttons">
        <Button submits kind="first" disabled={isEmpty} onclick={() => void previewAlternative()}>
          {t("part.whatIf")}
        </Button>
        {#if canDescribe(seat, on)}
          <Button disabled={isEmpty} onclick={() => void saveDescription(value)}>{t("part.describe")}</Button>
          {#if part.source === "owner"}<Button kind="quiet" onclick={() => void saveDescription("")}>
              {t("part.forget")}
            </Button>{/if}
        {/if}
      </div>
    </Form>
    <div class="stack" role="status">
      {#if whatIfQuery.answer.kind === "done"}
        {const { verdict, replay } = $derived(whatIfQuery.answer.reply)}
        <p class="lead">{verdict.sentence}</p>
        <p>{verdict.summary}</p>
        {#if replay !== null}<p>{t("part.replay", { sentence: replay.sentence })}</p>{/if}
      {/if}
      {#if saveQuery.answer.kind === "done"}<p>{seat.me ? t("part.storedOwn") : t("part.stored")}</p>{/if}
    </div>
    {#if whatIfQuery.busy}<Skeleton rows={2} />{/if}
    <ErrorCard error={whatIfQuery.error} />
    <ErrorCard error={saveQuery.error} />
  </div>
</Dialog>
