<script lang="ts">
  import Card from "../../components/Card.svelte";
  import ConfirmForm from "../../components/ConfirmForm.svelte";
  import Head from "../../components/Head.svelte";
  import { howLong } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { epochsMs } from "../../model/waits";
  import BackupFields, { missingIn } from "../keys/BackupFields.svelte";
  import KeyChoice from "../keys/KeyChoice.svelte";
  import LeftBehind from "../keys/LeftBehind.svelte";
  import ImportResult from "./ImportResult.svelte";

  /** Replaces a lost computer with this one, from its backup. */
  const { backend, node, practice } = useApp();
  const restored = new Query(backend, "bring_back");
  const restoredKey = new Query(backend, "ssv_operator");
  let ofOperator = $state(false);
  const query = $derived(ofOperator ? restoredKey : restored);
  let path = $state("");
  let passphrase = $state("");
  // A practice answers with its latest backup, and opens no dialog.
  if (practice !== null) void backend.app?.choose({ what: "file" }).then((latest) => (path ||= latest ?? ""));

  async function restore(): Promise<void> {
    if (ofOperator) await restoredKey.ask({ action: "import", file: path.trim(), password: passphrase });
    else await restored.ask({ path: path.trim(), passphrase, confirmed: true });
    if (query.answer.kind === "done") passphrase = "";
  }
</script>

<Head title={t("restoreBackup.title")} sentence={t("restoreBackup.sentence")} more={t("keys.rule")} />
<div class="stack gap-4">
  <KeyChoice bind:ofOperator />
  {#if !ofOperator && restored.answer.kind === "done"}
    {@const wait = howLong(epochsMs(3, node.view?.network))}
    <ImportResult reply={restored.answer.reply} next={t("restoreBackup.next", { wait })} />
  {:else if ofOperator && restoredKey.answer.kind === "done"}
    {@const { settings, remaining } = restoredKey.answer.reply}
    <Card title={t("restoreBackup.operator.done")}>
      <div class="stack" role="status">
        {#each remaining as step (step)}<p><strong>{step}</strong></p>{/each}
        <p>{t("restoreBackup.operator.next")}</p>
        {#if settings.length > 0}<p>{t("imported.settings", { names: settings.join(", ") })}</p>{/if}
        <LeftBehind reply={restoredKey.answer.reply} />
        <p><a href={href({ name: "ssv-operator" })}>{t("ssvSeat.own")}</a></p>
      </div>
    </Card>
  {:else}
    <ConfirmForm
      title={t("restoreBackup.from")}
      statement={t("restoreBackup.statement")}
      missing={missingIn(path, passphrase)}
      busy={query.busy}
      error={query.error}
      act={ofOperator ? t("restoreBackup.operator.submit") : t("restoreBackup.submit")}
      onact={() => void restore()}
    >
      <p>{t("restoreBackup.text")}</p>
      <BackupFields bind:path bind:passphrase />
    </ConfirmForm>
  {/if}
</div>
