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
  import LeftBehind from "../keys/LeftBehind.svelte";
  import { NewBackup, explainLateness } from "../keys/new-backup.svelte";
  import { passphraseProblem } from "../keys/passphrase";
  import Continue from "./Continue.svelte";
  import Later from "./Later.svelte";
  import Question from "./Question.svelte";

  /** First backup of a cluster. One button saves the file and opens it again. */
  let { cluster }: { cluster: string } = $props();
  const app = useApp();
  const { backend, custody } = app;
  const made = new NewBackup(app, test);
  const tested = new Query(backend, "practise_restore");
  const NEW_FILE = { what: "new_file", name: t("backup.fileName") } as const;
  const id = $props.id();
  let path = $state("");
  let passphrase = $state("");
  let again = $state("");

  const busy = $derived(made.query.busy || tested.busy);
  const isTested = $derived(tested.latest !== null || (custody.keys[cluster]?.practised_ms ?? null) !== null);
  const missing = $derived(
    path.trim() === "" && backend.app === null ? t("backup.needsPath") : passphraseProblem(passphrase, again),
  );

  async function saveAndTest(): Promise<void> {
    if (path.trim() === "") path = (await backend.app?.choose(NEW_FILE)) ?? "";
    if (path === "") return;
    // After a failed test, the file exists already.
    if (made.path === path.trim()) test(made.path);
    else made.save(cluster, path.trim(), passphrase);
  }

  function test(saved: string): void {
    path = saved;
    void tested.ask({ cluster, path, passphrase: again });
  }

  $effect(() => {
    if (!isTested || made.path === null) return;
    passphrase = again = "";
    document.querySelector("h1")?.focus();
  });
</script>

<Question title={t("setup.backup")} sentence={t("setup.backupText")}>
  {#if isTested}
    <Card>
      <div class="stack" role="status">
        <p class="lead">{t("keys.fine")}</p>
        {#if made.query.answer.kind === "done"}
          {@const { path: at, bytes: size, validators, sheet } = made.query.answer.reply}
          <p>{count("backup.done", validators, { path: at, size: bytes(size) })} <ShowFile path={at} /></p>
          <p>{t("backup.keep")}</p>
          {#if typeof sheet === "string"}<p class="small muted">{t("backup.sheet", { path: sheet })}</p>{/if}
          <LeftBehind reply={made.query.answer.reply} />
        {:else if made.path !== null}
          <p>{t("backup.saved", { path: made.path })} <ShowFile path={made.path} /></p>
          <p>{t("backup.keep")}</p>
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
      <ErrorCard error={made.error ?? explainLateness(tested.error)} />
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
          {made.query.busy ? t("backup.writing") : tested.busy ? t("testBackup.opening") : missing}
        </p>
      </div>
    </Form>
  {/if}
</Question>
