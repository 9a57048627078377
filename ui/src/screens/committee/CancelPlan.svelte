<script lang="ts">
  import type { Committee } from "$api";

  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";

  /** Ends or leaves a plan, after its consequences were shown. */
  let { committee }: { committee: Committee } = $props();
  const { committee: model, router } = useApp();
  const role = $derived(committee.invited_by === null ? "owner" : "friend");
  let asks = $state(false);

  async function cancel(): Promise<void> {
    const done = await model.act({ action: "cancel", confirmed: committee.cancel_warning !== null });
    asks = false;
    if (done) router.go({ name: "home" });
  }
</script>

<Button kind="quiet" small onclick={() => (asks = true)}>{t(`committee.cancel.${role}`)}</Button>
{#if asks}
  <Dialog title={t(`committee.cancel.${role}`)} onclose={() => (asks = false)}>
    <div class="stack gap-4">
      <p>{committee.cancel_warning ?? t(`committee.cancelText.${role}`)}</p>
      <div class="buttons">
        <Button kind="danger" disabled={model.busy} onclick={() => void cancel()}>
          {t(`committee.cancel.${role}`)}
        </Button>
        <Button onclick={() => (asks = false)}>{t("leave.stay")}</Button>
      </div>
    </div>
  </Dialog>
{/if}
