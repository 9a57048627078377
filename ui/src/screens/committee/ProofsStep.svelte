<script lang="ts">
  import Form from "../../components/Form.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";

  /** Backup of the files of the key ceremony. The node tests its copy. */
  const { backend, committee: model, toasts } = useApp();
  const FOLDER = { what: "folder" } as const;
  let typed = $state("");

  async function save(): Promise<void> {
    if (typed.trim() === "") typed = (await backend.app?.choose(FOLDER)) ?? "";
    const folder = typed.trim();
    if (folder === "") return;
    if (await model.act({ action: "backup", folder })) toasts.show(t("committee.proofsSaved", { folder }));
  }
</script>

<Form>
  <TextField
    mono
    crosses
    choose={FOLDER}
    label={t("committee.folder")}
    hint={t("committee.folderHint")}
    bind:value={typed}
  />
  <SubmitButton
    kind="first"
    busy={model.busy}
    missing={typed.trim() === "" && backend.app === null ? t("ssv.needsFolder") : null}
    onclick={() => void save()}
  >
    {t("setup.saveAndTest")}
  </SubmitButton>
</Form>
