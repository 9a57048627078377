<script lang="ts">
  import type { Alert } from "$api";

  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";

  /** Asks once for the cause of an ended alert. */
  let {
    alert,
    title,
    cause = $bindable(),
    onanswer,
  }: { alert: Alert; title: string; cause: string; onanswer: () => void } = $props();
  const saved = new Query(useApp().backend, "set_cause");

  /** An empty text means that the owner names no cause. */
  async function answer(text: string): Promise<void> {
    await saved.ask({ kind: alert.kind, cluster: alert.cluster, since_ms: alert.since_ms, cause: text });
    if (saved.answer.kind === "done") onanswer();
  }
</script>

<Form>
  <TextField label={t("cause.question", { title })} hint={t("cause.hint")} bind:value={cause} />
  <div class="buttons gap-2">
    <Button small submits disabled={saved.busy || cause.trim() === ""} onclick={() => void answer(cause.trim())}>
      {t("cause.save")}
    </Button>
    <Button small kind="quiet" disabled={saved.busy} onclick={() => void answer("")}>{t("cause.skip")}</Button>
  </div>
  <ErrorCard error={saved.error} />
</Form>
