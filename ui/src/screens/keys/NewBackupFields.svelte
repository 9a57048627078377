<script lang="ts">
  import { tick } from "svelte";

  import Button from "../../components/Button.svelte";
  import PasswordField from "../../components/PasswordField.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { BackupForm } from "./backup-form.svelte";
  import GeneratedWords from "./GeneratedWords.svelte";

  /** The fields for a new backup: a passphrase, either generated or the user's own, and where to save the file. */
  let { form }: { form: BackupForm } = $props();
  const { ownComputers, server } = useApp();
  let isRevealed = $state(false);
  let fields = $state<HTMLElement>();

  async function switchTo(source: BackupForm["source"]): Promise<void> {
    form.switchTo(source);
    await tick();
    fields?.querySelector<HTMLElement>("input, button")?.focus();
  }

  function notePaste({ target }: ClipboardEvent): void {
    if (target instanceof HTMLInputElement && target.autocomplete === "new-password") form.wasPasted = true;
  }
</script>

<div class="stack" bind:this={fields} onpaste={notePaste}>
  {#if form.source === "generated"}
    <GeneratedWords words={form.words} bind:isRevealed>
      <Button small kind="quiet" onclick={() => void switchTo("own")}>{t("backup.useOwn")}</Button>
    </GeneratedWords>
    <!-- Focusing this field hides the words, so that the user types them from their own copy. The field isn't
    `required`, because a new screen would then focus it and skip past the words. -->
    <PasswordField
      autocomplete="new-password"
      label={t("backup.typeBack")}
      hint={t("backup.typeBackHint")}
      onfocus={() => (isRevealed = false)}
      bind:value={form.repeated}
    />
  {:else}
    {#if ownComputers.count > 1}<p><strong>{t("backup.ownPassphrase")}</strong></p>{/if}
    <PasswordField
      required
      autocomplete="new-password"
      label={t("backup.passphrase")}
      hint={t("backup.passphraseHint")}
      bind:value={form.own}
    />
    <PasswordField required autocomplete="new-password" label={t("backup.again")} bind:value={form.repeated} />
    <div><Button small kind="quiet" onclick={() => void switchTo("generated")}>{t("backup.useGenerated")}</Button></div>
  {/if}

  {#if server.isUsed}
    <p class="small muted">{t("backup.savedHere")}</p>
  {:else}
    <TextField
      mono
      crosses
      choose={form.newFile}
      label={t("backup.path")}
      hint={t("backup.pathHint")}
      bind:value={form.path}
    />
  {/if}
</div>
