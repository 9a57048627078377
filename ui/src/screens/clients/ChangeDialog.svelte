<script lang="ts">
  import type { ClientsOrder } from "$api";
  import type { Snippet } from "svelte";

  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";

  /** Shows the effects of an order, and applies it on request. The title is also the label of that button. */
  let {
    title,
    order,
    onclose,
    children,
  }: {
    title: string;
    /** `null`: the fields are empty. */
    order: ClientsOrder | null;
    onclose: () => void;
    /** Fields that change the order. */
    children?: Snippet;
  } = $props();
  const change = new Query(useApp().backend, "change_clients");
  const effects = $derived(order !== null && change.answer.kind === "done" ? change.answer.reply.effects : null);
  /** An update without effects has found no new version. */
  const isNeedless = $derived(order?.kind === "update" && effects?.length === 0);

  function check(): void {
    if (order !== null) void change.ask({ order, confirmed: false });
  }
  $effect(check);

  async function apply(): Promise<void> {
    if (order === null) return;
    const files = change.latest?.files;
    await change.ask({ order, confirmed: true, ...(files && { files }) });
    if (change.error === null) onclose();
  }
</script>

<Dialog {title} {onclose}>
  <div class="stack gap-4">
    {@render children?.()}
    <ErrorCard error={order === null ? null : change.error} onretry={check} />
    {#if change.busy}<Skeleton rows={2} />{/if}
    <div class="stack gap-2" role="status">
      {#each effects ?? [] as effect, index (index)}<p>{effect}</p>{/each}
      {#if isNeedless}<p>{t("ownClients.upToDate")}</p>{/if}
    </div>
    <div class="buttons">
      <Button onclick={onclose}>{t("homeSearch.cancel")}</Button>
      <Button kind="danger" disabled={effects === null || isNeedless} onclick={() => void apply()}>{title}</Button>
    </div>
  </div>
</Dialog>

<style>
  .stack {
    overflow-wrap: anywhere;
  }
  .buttons {
    justify-content: flex-end;
  }
</style>
