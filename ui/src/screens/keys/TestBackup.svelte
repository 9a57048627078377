<script lang="ts">
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import { ago } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import BackupFields, { missingIn } from "./BackupFields.svelte";
  import LeftBehind from "./LeftBehind.svelte";

  /**
   * The form that tests an existing backup by opening it with its passphrase. `ofOperator` means a backup of the SSV
   * operator key, rather than a cluster. `leads` makes the form's button the screen's primary button.
   */
  let {
    cluster,
    ofOperator,
    leads,
    path = $bindable(),
    ontested,
  }: { cluster: string | null; ofOperator: boolean; leads: boolean; path: string; ontested: () => void } = $props();
  const app = useApp();
  const clusterTest = new Query(app.backend, "practise_restore");
  const operatorKeyTest = new Query(app.backend, "ssv_operator");
  const query = $derived(ofOperator ? operatorKeyTest : clusterTest);
  let passphrase = $state("");

  // The node uses the same error code for a wrong passphrase and for a path that isn't absolute, so rule out the path.
  const isWrongPassphrase = $derived(
    clusterTest.error?.code === "value_refused" && /^([~/\\]|[a-z]:)/i.test(path.trim()),
  );
  const error = $derived(
    clusterTest.error !== null && isWrongPassphrase
      ? { ...clusterTest.error, message: t("testBackup.wrong") }
      : query.error,
  );

  async function test(): Promise<void> {
    if (ofOperator) await operatorKeyTest.ask({ action: "test_backup", file: path.trim(), password: passphrase });
    else await clusterTest.ask({ cluster, path: path.trim(), passphrase });
    if (query.answer.kind === "done") {
      passphrase = "";
      ontested();
    }
  }
</script>

<Card title={t("testBackup.title")}>
  <Form>
    <p>{ofOperator ? t("testBackup.operator.text") : t("testBackup.text")}</p>
    <BackupFields bind:path bind:passphrase />
    <ErrorCard {error} />
    <div role="status">
      {#if query.busy}
        <p>{t("testBackup.opening")}</p>
      {:else if clusterTest.answer.kind === "done"}
        {const { cluster, operator, validators, made_ms: madeMs } = $derived(clusterTest.answer.reply)}
        <p><strong>{count("testBackup.done", validators)}</strong></p>
        <p>{t("testBackup.facts", { cluster, number: operator, ago: ago(madeMs, app.node.nowMs) })}</p>
      {:else if operatorKeyTest.answer.kind === "done"}
        <p><strong>{t("testBackup.operator.done")}</strong></p>
      {/if}
      {#if query.answer.kind === "done"}<LeftBehind folds reply={query.answer.reply} />{/if}
    </div>
    <SubmitButton
      kind={leads ? "first" : "plain"}
      busy={query.busy}
      missing={missingIn(path, passphrase)}
      onclick={() => void test()}
    >
      {t("testBackup.open")}
    </SubmitButton>
  </Form>
</Card>
