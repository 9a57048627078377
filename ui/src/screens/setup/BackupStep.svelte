<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import ShowFile from "../../components/ShowFile.svelte";
  import TextField from "../../components/TextField.svelte";
  import { bytes } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { passphraseProblem } from "../keys/passphrase";
  import Continue from "./Continue.svelte";
  import Later from "./Later.svelte";
  import Question from "./Question.svelte";

  /** First backup of a cluster. One button saves the file and opens it again. */
  let { cluster }: { cluster: string } = $props();
  const { backend, custody } = useApp();
  const made = new Query(backend, "back_up");
  const tested = new Query(backend, "practise_restore");
  const NEW_FILE = { what: "new_file", name: t("backup.fileName") } as const;
  const id = $props.id();
  let path = $state("");
  let passphrase = $state("");
  let again = $state("");

  const busy = $derived(made.busy || tested.busy);
  const isTested = $derived(tested.latest !== null || (custody.keys[cluster]?.practised_ms ?? null) !== null);
  const missing = $derived(
    path.trim() === "" && backend.app === null ? t("backup.needsPath") : passphraseProblem(passphrase, again),
  );

  async function saveAndTest(): Promise<void> {
    if (path.trim() === "") path = (await backend.app?.choose(NEW_FILE)) ?? "";
    if (path === "") return;
    // After a failed test, the file exists already.
    if (made.latest?.path !== path.trim()) {
      await made.ask({ cluster, path: path.trim(), passphrase });
      if (made.answer.kind !== "done") return;
      path = made.answer.reply.path;
    }

    await tested.ask({ cluster, path: path.trim(), passphrase: again });
    if (tested.error !== null) return;
    passphrase = again = "";
    document.querySelector("h1")?.focus();
  }
</script>

<Question title={t("setup.backup")} sentence={t("setup.backupText")}>
  {#if isTested}
    <Card>
      <div class="stack" role="status">
        <p class="lead">{t("keys.fine")}</p>
        {#if made.latest !== null}
          {@const { path: at, bytes: size, validators, sheet } = made.latest}
          <p>{count("backup.done", validators, { path: at, size: bytes(size) })} <ShowFile path={at} /></p>
          <p>{t("backup.keep")}</p>
          {#if typeof sheet === "string"}<p class="small muted">{t("backup.sheet", { path: sheet })}</p>{/if}
        {/if}
      </div>
    </Card>
    <div><Continue step="backup" /></div>
  {:else}
    <Form>
      <TextField
        kind="password"
        autocomplete="new-password"
        required
        label={t("backup.passphrase")}
        hint={t("backup.passphraseHint")}
        bind:value={passphrase}
      />
      <TextField kind="password" autocomplete="new-password" required label={t("backup.again")} bind:value={again} />
      <TextField mono choose={NEW_FILE} label={t("backup.path")} hint={t("backup.pathHint")} bind:value={path} />
      <ErrorCard error={made.error ?? tested.error} />
      <div class="row sticks">
        <Button
          submits
          kind="first"
          disabled={busy || missing !== null}
          describedby={id}
          onclick={() => void saveAndTest()}
        >
          {t("setup.saveAndTest")}
        </Button>
        <Later step="backup" />
        <p {id} class="small muted" role="status">
          {made.busy ? t("backup.writing") : tested.busy ? t("testBackup.opening") : missing}
        </p>
      </div>
    </Form>
  {/if}
</Question>
