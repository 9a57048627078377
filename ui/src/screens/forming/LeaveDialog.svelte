<script lang="ts">
  import type { Forming } from "$api";
  import { onMount } from "svelte";

  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { OldClient } from "../old-client/old-client.svelte";
  import PutBack from "../old-client/PutBack.svelte";
  import { isOrganizer } from "./words";

  /**
   * A confirmation dialog for leaving a cluster's setup. Depending on the stage and the user's role, that stops the key
   * ceremony, cancels the change or the cluster, or gives up the user's seat.
   */
  let {
    forming,
    busy,
    onclose,
    onleave,
  }: { forming: Forming; busy: boolean; onclose: () => void; onleave: () => void } = $props();

  const { backend, ownComputers } = useApp();

  const client = new OldClient(backend, () => forming.plan.split);
  onMount(() => {
    if (forming.old_history !== undefined) void client.check();
  });

  /** Whether the user's existing keys may already have been split, so that the others could have a working cluster. */
  const mayHaveSplit = $derived(forming.old_history !== undefined && forming.stage !== "inviting");

  const texts = $derived.by(() => {
    if (forming.stage === "ceremony") {
      return { title: t("leave.ceremony"), text: ownComputers.t("leave.ceremonyText"), act: t("leave.stop") };
    }
    if (forming.change !== null && isOrganizer(forming)) {
      return { title: t("leave.change"), text: t("leave.changeText"), act: t("leave.endChange") };
    }
    if (isOrganizer(forming)) {
      return { title: t("leave.organizer"), text: t("leave.organizerText"), act: t("leave.giveUp") };
    }
    return { title: t("leave.participant"), text: ownComputers.t("leave.participantText"), act: t("leave.leave") };
  });
</script>

<Dialog title={texts.title} {onclose}>
  <div class="stack gap-4">
    {#if client.view?.can_put_back}
      <p><strong>{t("oldClient.putBack.first")}</strong></p>
      <PutBack {client} open />
      <ErrorCard error={client.error} />
    {:else}
      <p>{mayHaveSplit ? t("split.leave") : texts.text}</p>
    {/if}
    <div class="buttons">
      <Button kind="danger" disabled={busy} onclick={onleave}>{texts.act}</Button>
      <Button onclick={onclose}>{t("leave.stay")}</Button>
    </div>
  </div>
</Dialog>
