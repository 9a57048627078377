<script lang="ts">
  import type { UiError } from "$api";

  import type { Report } from "../../backend/backend";
  import { asUiError } from "../../backend/errors";
  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import VirtualList from "../../components/VirtualList.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";

  /**
   * The screen that builds a diagnostics report to share when asking for help. The user can read every file before
   * saving it, and Hearth never sends it anywhere.
   */
  const { app } = useApp().backend;
  let report = $state.raw<Report | null>(null);
  let error = $state.raw<UiError | null>(null);
  let savedPath = $state<string | null>(null);
  let shownFile = $state("about.txt");
  const lines = $derived((report?.files.find(({ name }) => name === shownFile)?.text ?? "").split("\n"));

  async function runAndShowError(work: () => Promise<void>): Promise<void> {
    error = null;
    savedPath = null;
    try {
      await work();
    } catch (thrown) {
      error = asUiError(thrown);
    }
  }

  function collect(): Promise<void> {
    return runAndShowError(async () => {
      report = null;
      report = (await app?.collectReport()) ?? null;
    });
  }

  function save(): Promise<void> {
    return runAndShowError(async () => {
      const path = await app?.choose({ what: "new_file", name: "hearth-report.zip" });
      if (path === undefined || path === null) return;
      await app?.saveReport(path);
      savedPath = path;
    });
  }

  void collect();
</script>

<Head title={t("report.title")} sentence={t("report.sentence")} more={t("report.private")}>
  {#if report !== null}
    <div class="buttons gap-2">
      <Button small kind="quiet" onclick={() => void collect()}>{t("report.again")}</Button>
      <Button small kind="first" onclick={() => void save()}>{t("report.save")}</Button>
    </div>
  {/if}
</Head>

<div class="stack gap-4">
  {#if error !== null && report !== null}
    <ErrorCard {error} />
  {:else if error !== null}
    <ErrorCard {error} onretry={() => void collect()} />
  {/if}
  <p role="status">
    {#if savedPath !== null}<strong>{t("report.saved", { path: savedPath })}</strong>{/if}
  </p>
  {#if app === null}
    <Card><p>{t("report.command")} <code class="number">hearth doctor report</code></p></Card>
  {:else if report !== null}
    <div>
      <Segmented
        legend={t("report.files")}
        value={shownFile}
        options={report.files.map(({ name }) => ({ value: name, label: name }))}
        onchange={(name) => (shownFile = name)}
      />
    </div>
    <VirtualList label={shownFile} rows={lines}>
      {#snippet row(line: string)}{line}{/snippet}
    </VirtualList>
  {:else if error === null}
    <p class="muted">{t("report.collecting")}</p>
    <Skeleton rows={6} />
  {/if}
</div>
