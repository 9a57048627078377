<script lang="ts">
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import TextField from "../../components/TextField.svelte";
  import TypedPhrase from "../../components/TypedPhrase.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { extendedCount } from "../../model/signing-history";
  import Changes from "./Changes.svelte";

  let { cluster, onimported }: { cluster: string | null; onimported: () => void } = $props();

  const app = useApp();
  const preview = new Query(app.backend, "slashing_import");
  const done = new Query(app.backend, "slashing_import");
  let path = $state("");
  /** Path of the previewed file. The user may have typed another one since. */
  let previewed = $state("");

  const reply = $derived(preview.answer.kind === "done" && previewed === path.trim() ? preview.answer.reply : null);
  const changes = $derived(reply === null ? 0 : extendedCount(reply));
  const asking = $derived(preview.busy || done.busy);

  async function look(): Promise<void> {
    previewed = path.trim();
    await preview.ask({ cluster, path: previewed, confirmed: false });
  }

  async function add(): Promise<void> {
    await done.ask({ cluster, path: previewed, confirmed: true });
    if (done.answer.kind !== "done") return;
    path = previewed = "";
    onimported();
  }
</script>

<Card title={t("import.title")}>
  <div class="stack">
    <p>{t("import.text")}</p>
    <Form>
      <TextField
        mono
        choose={{ what: "file" }}
        orFolder
        label={t("import.path")}
        hint={t("import.pathHint")}
        bind:value={path}
      />
      <SubmitButton
        busy={asking}
        missing={path.trim() === "" ? t("import.needsPath") : null}
        working={t("signingHistory.waiting")}
        onclick={() => void look()}
      >
        {t("import.look")}
      </SubmitButton>
    </Form>
    <ErrorCard error={preview.error} />
    <div role="status">
      {#if done.answer.kind === "done" && path === ""}
        <p><strong>{t("import.done")}</strong></p>
      {:else if reply !== null && changes === 0}
        <p><strong>{t("import.nothing")}</strong></p>
      {/if}
    </div>
    {#if reply !== null}
      <Changes {reply} />
      {#if changes > 0}
        <div class="stack grade">
          <p><strong>{t("import.consequence")}</strong></p>
          <TypedPhrase phrase={t("import.phrase")} act={t("import.add")} busy={asking} onact={() => void add()} />
        </div>
      {/if}
      <ErrorCard error={done.error} />
    {/if}
  </div>
</Card>

<style>
  .grade {
    padding: var(--space-4);
    border: 1px solid var(--border-strong);
    border-radius: var(--radius-card);
  }
</style>
