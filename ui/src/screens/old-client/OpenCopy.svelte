<script lang="ts">
  import Form from "../../components/Form.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import KeystoreSourceField from "./KeystoreSourceField.svelte";
  import { isEmpty, type OldClient } from "./old-client.svelte";

  /** Asks for the encrypted copy of the keys and its password, to check that it opens or to put the keys back. */
  let { client, action }: { client: OldClient; action: "reopen_copy" | "put_back" } = $props();

  const { server, toasts } = useApp();
  // A server only ever had an upload of the copy.
  // svelte-ignore state_referenced_locally
  let folder = $state(server.isUsed ? "" : (client.view?.copy ?? ""));
  let files = $state.raw<string[]>([]);
  let password = $state("");
  const missing = $derived.by(() => {
    if (isEmpty({ folder, files })) return t("oldClient.copy.needsCopy");
    return password === "" ? t("oldClient.copy.needsPassphrase") : null;
  });

  async function open(): Promise<void> {
    const reply = await client.act({ action, folder: folder.trim(), files, password });
    if (reply !== null && action === "put_back") toasts.show(t("oldClient.putBack.done"));
  }
</script>

<Form>
  <KeystoreSourceField label={t("oldClient.copy.existing")} bind:folder bind:files />
  <TextField kind="password" label={t("oldClient.copy.passphrase")} bind:value={password} />
  <SubmitButton busy={client.busy} {missing} onclick={() => void open()}>{t(`oldClient.${action}`)}</SubmitButton>
</Form>
