<script lang="ts">
  import type { ClusterView } from "$api";
  import type { Snippet } from "svelte";

  import Button from "../../components/Button.svelte";
  import CallProgress from "../../components/CallProgress.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import PasswordField from "../../components/PasswordField.svelte";
  import TextField from "../../components/TextField.svelte";
  import { focusScreen } from "../../lib/focus";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";

  /**
   * Asks for a backup's passphrase again before a deposit, if the user pasted it when they made the backup. They may
   * only have had it on the clipboard. `children` are shown once the check has passed or been skipped.
   */
  let { cluster, children }: { cluster: ClusterView; children?: Snippet } = $props();
  const app = useApp();
  const { savedBackups } = app;
  const query = new Query(app.backend, "practise_restore");
  const backup = $derived(savedBackups.awaitingRecall(cluster));
  let path = $derived(backup?.path ?? "");
  let passphrase = $state("");
  /** Whether to ask for the file too, which may have been moved since. */
  let asksForFile = $state(false);
  let isSkipped = $state(false);

  $effect(() => {
    if (backup === undefined || !savedBackups.hasCopiedPassphrase) return;
    savedBackups.hasCopiedPassphrase = false;
    navigator.clipboard.writeText("").catch(() => undefined);
  });

  async function check(): Promise<void> {
    await query.ask({ cluster: cluster.id, path: path.trim(), passphrase });
    if (query.answer.kind !== "done") {
      asksForFile = true;
      return;
    }
    passphrase = "";
    savedBackups.markRecalled(cluster);
    app.toasts.show(t("backup.works"));
    focusScreen();
  }

  function skip(): void {
    isSkipped = true;
    focusScreen();
  }
</script>

{#if backup === undefined || isSkipped}
  {@render children?.()}
{:else}
  <Form>
    <p><strong>{t("backup.recall.title")}</strong> {t("backup.recall.text")}</p>
    {#if asksForFile}
      <TextField mono crosses choose={{ what: "file" }} label={t("testBackup.path")} bind:value={path} />
    {/if}
    <PasswordField autocomplete="current-password" label={t("backup.passphrase")} bind:value={passphrase} />
    <ErrorCard error={query.error} />
    <div class="row sticks">
      <Button
        submits
        kind={children === undefined ? "plain" : "first"}
        disabled={query.busy || passphrase === ""}
        onclick={() => void check()}
      >
        {t("backup.recall.check")}
      </Button>
      <Button kind="quiet" onclick={skip}>{t("backup.recall.skip")}</Button>
      <a href={href({ name: "keys", cluster: cluster.id })}>{t("backup.recall.lost")}</a>
      {#if query.busy}<CallProgress />{/if}
    </div>
  </Form>
{/if}
