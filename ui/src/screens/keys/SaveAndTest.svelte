<script lang="ts">
  import { untrack, type Snippet } from "svelte";

  import Button from "../../components/Button.svelte";
  import CallProgress from "../../components/CallProgress.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import ShowFile from "../../components/ShowFile.svelte";
  import TextField from "../../components/TextField.svelte";
  import { focusTitle } from "../../lib/focus";
  import { bytes } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import LeftBehind from "./LeftBehind.svelte";
  import { NewBackup, explainLateness, isUnanswered } from "./new-backup.svelte";
  import { passphraseProblem } from "./passphrase";

  /** New backup. One button saves the file and opens it again. `children`: further buttons. */
  let {
    cluster,
    ofOperator = false,
    leads = true,
    onsaved,
    ontested,
    children,
  }: {
    cluster: string | null;
    /** Whether it saves the operator key in place of the cluster. */
    ofOperator?: boolean;
    leads?: boolean;
    onsaved: (path: string) => void;
    ontested: () => void;
    children?: Snippet;
  } = $props();
  const app = useApp();
  const { backend, custody } = app;
  const made = new NewBackup(app, test);
  const madeKey = new Query(backend, "ssv_operator");
  const opened = new Query(backend, "practise_restore");
  const openedKey = new Query(backend, "ssv_operator");
  const saving = $derived(ofOperator ? madeKey : made.query);
  const testing = $derived(ofOperator ? openedKey : opened);
  const newFile = $derived({
    what: "new_file",
    name: ofOperator ? "ssv-operator.json" : t("backup.fileName"),
  } as const);
  const id = $props.id();

  let path = $state("");
  let passphrase = $state("");
  let again = $state("");
  /** File that exists, with the start of its latest test. */
  let saved = $state.raw<{ path: string; testMs: number } | null>(null);
  const isTested = $derived.by(() => {
    if (testing.answer.kind === "done") return true;
    // The node finishes a test whose reply is lost.
    const testedMs = custody.keys[cluster ?? ""]?.practised_ms ?? 0;
    return saved !== null && opened.error !== null && isUnanswered(opened.error) && testedMs >= saved.testMs;
  });
  const missing = $derived(
    path.trim() === "" && backend.app === null ? t("backup.needsPath") : passphraseProblem(passphrase, again),
  );

  async function saveAndTest(): Promise<void> {
    if (path.trim() === "") path = (await backend.app?.choose(newFile)) ?? "";
    const file = path.trim();
    if (file === "") return;
    // After a failed test, the file exists already.
    if (saved?.path === file) test(file);
    else if (!ofOperator) made.save(cluster, file, passphrase);
    else {
      await madeKey.ask({ action: "backup_with_settings", file, password: passphrase });
      if (madeKey.answer.kind === "done") test(file);
    }
  }

  function test(file: string): void {
    path = file;
    saved = { path, testMs: app.clock.now() };
    onsaved(file);
    if (ofOperator) void openedKey.ask({ action: "test_backup", file, password: again });
    else void opened.ask({ cluster, path, passphrase: again });
  }

  $effect(() => {
    if (!isTested) return;
    passphrase = again = "";
    untrack(ontested);
    focusTitle();
  });
</script>

<div class="stack">
  <div class="stack" role="status">
    {#if isTested && saved !== null}
      {@const reply = made.query.answer.kind === "done" ? made.query.answer.reply : null}
      <p>
        {reply === null
          ? t("backup.saved", saved)
          : count("backup.done", reply.validators, { path: saved.path, size: bytes(reply.bytes) })}
        <ShowFile saved path={saved.path} />
      </p>
      <p><strong>{t("backup.keep")}</strong></p>
      <div class="stack gap-2 small muted">
        {#if typeof reply?.sheet === "string"}<p>{t("backup.sheet", { path: reply.sheet })}</p>{/if}
        <LeftBehind
          folds
          reply={saving.answer.kind === "done" ? saving.answer.reply : null}
          notes={ofOperator ? [] : [t("backup.age")]}
        />
      </div>
    {/if}
  </div>
  {#if !isTested}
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
      <TextField mono crosses choose={newFile} label={t("backup.path")} hint={t("backup.pathHint")} bind:value={path} />
      <ErrorCard
        error={ofOperator ? (madeKey.error ?? openedKey.error) : (made.error ?? explainLateness(opened.error))}
      />
      <div class="row sticks">
        <Button
          submits
          kind={leads ? "first" : "plain"}
          disabled={saving.busy || testing.busy || missing !== null}
          describedby={id}
          onclick={() => void saveAndTest()}
        >
          {t("setup.saveAndTest")}
        </Button>
        {@render children?.()}
        <p {id} class="small muted" role="status">
          {saving.busy ? t("backup.writing") : testing.busy ? t("testBackup.opening") : missing}
        </p>
        {#if saving.busy || testing.busy}<CallProgress />{/if}
      </div>
    </Form>
  {/if}
</div>
