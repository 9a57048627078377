<script lang="ts">
  import Form from "../../components/Form.svelte";
  import PasswordField from "../../components/PasswordField.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { ownPassphraseProblem } from "../keys/passphrase";
  import type { OldClient } from "./old-client.svelte";

  /** Saves an encrypted copy of the keys on this computer, and has the node open it again. */
  let { client }: { client: OldClient } = $props();

  const { backend, clock, server, toasts } = useApp();
  let place = $state("");
  let password = $state("");
  let repeated = $state("");
  const lacksPlace = $derived(!server.isUsed && place.trim() === "");
  const missing = $derived(ownPassphraseProblem(password, repeated) ?? (lacksPlace ? t("ssv.needsFolder") : null));

  /** With a server, the app only saves to a folder that was chosen in its dialog. It puts an archive there. */
  async function destination(): Promise<string | null> {
    if (server.isUsed) return (await backend.app?.choose({ what: "folder" })) ?? null;
    const time = new Date(clock.now()).toISOString().slice(0, 19).replace(/[T:]/g, "-");
    return `${place.trim().replace(/[/\\]$/, "")}/hearth-key-copy-${time}`;
  }

  async function save(): Promise<void> {
    const folder = await destination();
    if (folder === null) return;
    const path = (await client.act({ action: "write_copy", folder, password }))?.path ?? null;
    if (path === null) return;

    const source = server.isUsed ? { folder: "", files: [path] } : { folder: path, files: [] };
    const reply = await client.act({ action: "reopen_copy", ...source, password });
    if (reply !== null) toasts.show(t("oldClient.copy.saved", { path }));
  }
</script>

<Form>
  <p>{t("oldClient.copy.text")}</p>
  <PasswordField
    required
    autocomplete="new-password"
    label={t("oldClient.copy.passphrase")}
    hint={t("oldClient.copy.passphraseHint")}
    bind:value={password}
  />
  <PasswordField required autocomplete="new-password" label={t("backup.again")} bind:value={repeated} />
  {#if !server.isUsed}
    <TextField
      required
      mono
      choose={{ what: "folder" }}
      label={t("oldClient.copy.place")}
      hint={t("oldClient.copy.placeHint")}
      bind:value={place}
    />
  {/if}
  <SubmitButton kind="first" busy={client.busy} {missing} onclick={() => void save()}>
    {t("oldClient.copy.save")}
  </SubmitButton>
</Form>
