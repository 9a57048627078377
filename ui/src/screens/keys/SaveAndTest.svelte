<script lang="ts">
  import { untrack, type Snippet } from "svelte";

  import Button from "../../components/Button.svelte";
  import CallProgress from "../../components/CallProgress.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import { focusScreen } from "../../lib/focus";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { ownSeat } from "../../model/saved-backups.svelte";
  import { BackupForm } from "./backup-form.svelte";
  import BackupDone from "./BackupDone.svelte";
  import BackupPiles from "./BackupPiles.svelte";
  import { clusterBackupName, operatorBackupName } from "./file-name";
  import { NewBackup, explainLateness, isUnanswered } from "./new-backup.svelte";
  import NewBackupFields from "./NewBackupFields.svelte";

  /**
   * The form for a new backup. A single button saves the file, and then tests it by opening it again. `children` adds
   * more buttons.
   */
  let {
    cluster,
    ofOperator = false,
    leads = true,
    title,
    besideTitle,
    onsaved,
    ontested,
    children,
  }: {
    cluster: string | null;
    /** Whether to back up the SSV operator key instead of the cluster. */
    ofOperator?: boolean;
    /** Whether the form's button is the screen's primary button. */
    leads?: boolean;
    /** Puts the form in a card with this title. */
    title?: string;
    besideTitle?: Snippet;
    onsaved: (path: string) => void;
    ontested: () => void;
    children?: Snippet;
  } = $props();
  const app = useApp();
  const { backend, custody, node, savedBackups, server } = app;
  const shownCluster = $derived(ofOperator ? null : node.chosen(cluster));
  const form = new BackupForm(app, proposeName);

  // Clusters and operator keys use different commands. `saving` and `testing` are the requests that apply here.
  const clusterBackup = new NewBackup(app, testSavedFile);
  const operatorKeyBackup = new Query(backend, "ssv_operator");
  const clusterTest = new Query(backend, "practise_restore");
  const operatorKeyTest = new Query(backend, "ssv_operator");
  const saving = $derived(ofOperator ? operatorKeyBackup : clusterBackup.query);
  const testing = $derived(ofOperator ? operatorKeyTest : clusterTest);
  const id = $props.id();

  /** The file that has been saved, and when its latest test started. */
  let saved = $state.raw<{ path: string; testMs: number } | null>(null);
  const isTested = $derived.by(() => {
    if (testing.answer.kind === "done") return true;
    // The node finishes a test even if its reply gets lost, so check whether it has recorded one since ours began.
    const testedMs = custody.keys[cluster ?? ""]?.practised_ms ?? 0;
    return saved !== null && clusterTest.error !== null && isUnanswered(clusterTest.error) && testedMs >= saved.testMs;
  });
  const isBusy = $derived(saving.busy || testing.busy);

  function proposeName(nowMs: number): string {
    if (ofOperator) return operatorBackupName(nowMs);
    // A user with several seats has to tell their backups apart.
    const hasOtherSeats = shownCluster !== null && app.ownComputers.countIn(shownCluster) > 1;
    return clusterBackupName(shownCluster?.name ?? "", nowMs, hasOtherSeats ? ownSeat(shownCluster) : undefined);
  }

  async function saveAndTest(): Promise<void> {
    // On a server, if the test only failed for lack of a reply, the file is fine. Don't ask for a new destination.
    const isTestPending = testing.error !== null && isUnanswered(testing.error);
    const file = server.isUsed && saved !== null && isTestPending ? saved.path : await form.destination();
    if (file === null) return;

    // After a failed test the file already exists, so only the test is repeated.
    if (saved?.path === file) testSavedFile(file);
    else if (!ofOperator) clusterBackup.save(cluster, file, form.passphrase);
    else {
      await operatorKeyBackup.ask({ action: "backup_with_settings", file, password: form.passphrase });
      if (operatorKeyBackup.answer.kind === "done") testSavedFile(file);
    }
  }

  function testSavedFile(file: string): void {
    form.path = file;
    if (shownCluster !== null && saved?.path !== file) savedBackups.add(shownCluster, file, form.wasPasted);
    saved = { path: file, testMs: app.clock.now() };
    onsaved(file);
    if (ofOperator) void operatorKeyTest.ask({ action: "test_backup", file, password: form.passphrase });
    else void clusterTest.ask({ cluster, path: file, passphrase: form.passphrase });
  }

  $effect(() => {
    if (!isTested) return;
    untrack(() => {
      form.forgetPassphrase();
      ontested();
    });
    focusScreen();
  });
</script>

{#snippet fields()}
  <Form>
    {#if shownCluster !== null}<BackupPiles cluster={shownCluster} isBeforeSaving />{/if}
    <NewBackupFields {form} />
    <ErrorCard
      error={ofOperator
        ? (operatorKeyBackup.error ?? operatorKeyTest.error)
        : (clusterBackup.error ?? explainLateness(clusterTest.error))}
    />
    <div class="row sticks">
      <Button
        submits
        kind={leads ? "first" : "plain"}
        disabled={isBusy || form.missing !== null}
        describedby={id}
        onclick={() => void saveAndTest()}
      >
        {t("setup.saveAndTest")}
      </Button>
      {@render children?.()}
      <p {id} class="small muted" role="status">
        {saving.busy ? t("backup.writing") : testing.busy ? t("testBackup.opening") : form.missing}
      </p>
      {#if isBusy}<CallProgress />{/if}
    </div>
  </Form>
{/snippet}

<div>
  <div role="status">
    {#if isTested && saved !== null}
      <BackupDone path={saved.path} {ofOperator} reply={saving.answer.kind === "done" ? saving.answer.reply : null}>
        {#if shownCluster !== null}<BackupPiles cluster={shownCluster} isBeforeSaving={false} />{/if}
        {#if form.wasPasted}<p><strong>{t("backup.pasted")}</strong></p>{/if}
      </BackupDone>
    {/if}
  </div>
  {#if !isTested}
    {#if title === undefined}{@render fields()}{:else}
      <Card {title}>
        {#snippet aside()}{@render besideTitle?.()}{/snippet}
        {@render fields()}
      </Card>
    {/if}
  {/if}
</div>
