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

  /** The screen that restores a backup, so that this computer can replace one that was lost. */
  const { backend, node, practice } = useApp();
  const clusterRestore = new Query(backend, "bring_back");
  const operatorKeyRestore = new Query(backend, "ssv_operator");
  /** Whether the backup holds an SSV operator key, rather than a cluster. */
  let ofOperator = $state(false);
  const query = $derived(ofOperator ? operatorKeyRestore : clusterRestore);
  let path = $state("");
  let passphrase = $state("");
  // Prefill the path in a practice run, where `choose` returns the latest backup without opening a file dialog.
  if (practice !== null) void backend.app?.choose({ what: "file" }).then((latest) => (path ||= latest ?? ""));

  async function restore(): Promise<void> {
    if (ofOperator) await operatorKeyRestore.ask({ action: "import", file: path.trim(), password: passphrase });
    else await clusterRestore.ask({ path: path.trim(), passphrase, confirmed: true });
    if (query.answer.kind === "done") passphrase = "";
  }
</script>

<Head title={t("restoreBackup.title")} sentence={t("restoreBackup.sentence")} more={t("keys.rule")} />
<div class="stack gap-4">
  <KeyChoice bind:ofOperator />
  {#if !ofOperator && clusterRestore.answer.kind === "done"}
    {const wait = $derived(howLong(epochsMs(3, node.view?.network)))}
    <ImportResult reply={clusterRestore.answer.reply} next={t("restoreBackup.next", { wait })} />
  {:else if ofOperator && operatorKeyRestore.answer.kind === "done"}
    {const { settings, remaining } = $derived(operatorKeyRestore.answer.reply)}
    <Card title={t("restoreBackup.operator.done")}>
      <div class="stack" role="status">
        {#each remaining as step (step)}<p><strong>{step}</strong></p>{/each}
        <p>{t("restoreBackup.operator.next")}</p>
        {#if settings.length > 0}<p>{t("imported.settings", { names: settings.join(", ") })}</p>{/if}
        <LeftBehind reply={operatorKeyRestore.answer.reply} />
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
