<script lang="ts">
  import Form from "../../components/Form.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { passphraseProblem } from "../keys/passphrase";

  /** One button makes the operator key, saves its backup and opens that again. */
  let { file = $bindable() }: { file: string } = $props();
  const { backend, committee: model, practice } = useApp();
  const NEW_FILE = { what: "new_file", name: "encrypted_private_key.json" } as const;
  let password = $state("");
  let again = $state("");
  const missing = $derived(
    file.trim() === "" && backend.app === null ? t("backup.needsPath") : passphraseProblem(password, again),
  );

  async function saveAndTest(): Promise<void> {
    if (file.trim() === "") file = (await backend.app?.choose(NEW_FILE)) ?? "";
    if (file === "") return;
    const backup = { file: file.trim(), password };
    await model.act({ action: "refresh" }, async () => {
      await backend.call("ssv_operator", { action: "create", ...backup });
      await backend.call("ssv_operator", { action: "test_backup", ...backup });
    });
  }
</script>

<Form>
  <TextField
    kind="password"
    autocomplete="new-password"
    required
    label={t("backup.passphrase")}
    hint={t("backup.passphraseHint")}
    bind:value={password}
  />
  <TextField kind="password" autocomplete="new-password" required label={t("backup.again")} bind:value={again} />
  <TextField mono crosses choose={NEW_FILE} label={t("backup.path")} hint={t("backup.pathHint")} bind:value={file} />
  <div class="stack gap-2 sticks">
    <SubmitButton
      kind="first"
      announced
      busy={model.busy}
      {missing}
      next={t("committee.keepKey")}
      working={t("backup.writing")}
      onclick={() => void saveAndTest()}
    >
      {t("setup.saveAndTest")}
    </SubmitButton>
  </div>
</Form>
{#if practice === null}<p class="small"><a href={href({ name: "ssv-operator" })}>{t("committee.importKey")}</a></p>{/if}
