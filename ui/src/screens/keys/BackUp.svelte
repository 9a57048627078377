<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import ShowFile from "../../components/ShowFile.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { bytes } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import LeftBehind from "./LeftBehind.svelte";
  import { NewBackup } from "./new-backup.svelte";
  import { passphraseProblem } from "./passphrase";

  let {
    cluster,
    ofOperator,
    leads,
    onmade,
    ontest,
  }: {
    cluster: string | null;
    /** Whether it saves the operator key in place of the cluster. */
    ofOperator: boolean;
    /** Whether it is the next step. */
    leads: boolean;
    /** Gets the path of the new file. */
    onmade: (path: string) => void;
    /** Opens the test of the new backup; `null` once it was tested. */
    ontest: (() => void) | null;
  } = $props();
  const app = useApp();
  const made = new NewBackup(app, finish);
  const madeKey = new Query(app.backend, "ssv_operator");
  const query = $derived(ofOperator ? madeKey : made.query);
  const isSaved = $derived(ofOperator ? madeKey.answer.kind === "done" : made.path !== null);
  let path = $state("");
  let passphrase = $state("");
  let again = $state("");
  const missing = $derived.by(() => {
    // After a backup nothing is missing. The next one needs a new passphrase.
    if (isSaved && passphrase === "" && again === "") return "";
    if (path.trim() === "") return t("backup.needsPath");
    return passphraseProblem(passphrase, again);
  });

  async function write(): Promise<void> {
    const file = path.trim();
    if (ofOperator) {
      await madeKey.ask({ action: "backup_with_settings", file, password: passphrase });
      if (isSaved) finish(file);
    } else made.save(cluster, file, passphrase);
  }

  function finish(file: string): void {
    [passphrase, again] = ["", ""];
    onmade(file);
  }
</script>

<Card quiet={!leads} title={t("backup.title")}>
  <Form>
    <TextField
      required
      mono
      choose={{ what: "new_file", name: ofOperator ? "ssv-operator.json" : t("backup.fileName") }}
      label={t("backup.path")}
      hint={t("backup.pathHint")}
      bind:value={path}
    />
    <TextField
      required
      kind="password"
      autocomplete="new-password"
      label={t("backup.passphrase")}
      hint={t("backup.passphraseHint")}
      bind:value={passphrase}
    />
    <TextField required kind="password" autocomplete="new-password" label={t("backup.again")} bind:value={again} />
    <ErrorCard error={ofOperator ? madeKey.error : made.error} />
    <div role="status">
      {#if query.busy}
        <p>{t("backup.writing")}</p>
      {:else if made.query.answer.kind === "done"}
        {@const { path: at, bytes: size, validators, sheet } = made.query.answer.reply}
        <p>
          <strong>{count("backup.done", validators, { path: at, size: bytes(size) })}</strong>
          <ShowFile path={at} />
        </p>
        <p>{t("backup.keep")}</p>
        {#if typeof sheet === "string"}<p>{t("backup.sheet", { path: sheet })}</p>{/if}
      {:else if made.path !== null}
        <p><strong>{t("backup.saved", { path: made.path })}</strong> <ShowFile path={made.path} /></p>
        <p>{t("backup.keep")}</p>
      {:else if madeKey.answer.kind === "done"}
        <p>{t("backup.operator.keep")}</p>
      {/if}
      {#if query.answer.kind === "done"}<LeftBehind reply={query.answer.reply} />{/if}
      {#if isSaved && ontest !== null}<p>
          <strong>{t("backup.testNow")}</strong>
          <Button small onclick={ontest}>{t("backup.test")}</Button>
        </p>{/if}
    </div>
    <SubmitButton kind={leads ? "first" : "plain"} busy={query.busy} {missing} onclick={() => void write()}>
      {t("backup.write")}
    </SubmitButton>
    <p class="small muted">{ofOperator ? t("backup.operator.text") : t("backup.text")}</p>
  </Form>
</Card>
