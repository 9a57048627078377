<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { SettingsModel } from "../../model/settings.svelte";

  /** A dialog that asks once whether the computer may sleep. The node keeps it awake until the user answers. */
  const app = useApp();
  const settings = new SettingsModel(app.backend);

  async function answer(keepAwake: boolean): Promise<void> {
    const isSaved = await settings.change({ keep_awake: keepAwake });
    if (isSaved) app.dialog = null;
  }
</script>

<Dialog title={t("awake.question")} onclose={() => (app.dialog = null)}>
  <div class="stack">
    <p>{t("awake.questionText")}</p>
    <div class="buttons">
      <Button kind="first" disabled={settings.busy} onclick={() => void answer(true)}>{t("awake.yes")}</Button>
      <Button disabled={settings.busy} onclick={() => void answer(false)}>{t("awake.no")}</Button>
    </div>
    <ErrorCard error={settings.error} />
  </div>
</Dialog>
