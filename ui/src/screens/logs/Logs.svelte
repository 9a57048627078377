<script lang="ts">
  import { LOG_LEVELS, type LogLevel, type LogLine } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import VirtualList from "../../components/VirtualList.svelte";
  import { atExactClock } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { explanation, logText } from "../../model/log-text";
  import { LogModel } from "../../model/logs.svelte";

  /**
   * The node's live log, with filters. Clicking a line explains it. `about` is a slot from the URL, such as a duty's
   * slot, which prefills the slot filter.
   */
  let { about }: { about: string | null } = $props();
  const app = useApp();
  const log = new LogModel(app.backend, app.clock);
  let level = $state<LogLevel>("trace");
  let component = $state("");
  let text = $state("");
  let typedSlot = $state<string | null>(null);
  /** The line whose explanation is shown. */
  let explainedLine = $state.raw<LogLine | null>(null);
  const slot = $derived(typedSlot ?? about ?? "");
  const slotNumber = $derived(/^\d{1,19}$/.test(slot.trim()) ? slot.trim() : null);

  $effect(() => {
    void log.show({ level, component: component === "" ? null : component, slot: slotNumber, text });
  });
  $effect(() => log.follow());
</script>

<Head title={t("logs.title")} sentence={t("logs.sentence")} more={log.stopped ? t("logs.stopped") : null}>
  <div class="buttons gap-2">
    <Button
      small
      kind="quiet"
      disabled={log.lines.length === 0}
      onclick={() => void app.copy(logText(log.lines), t("logs.copied"))}
    >
      {t("logs.copy")}
    </Button>
    <Button
      small
      onclick={() => {
        log.paused = !log.paused;
      }}
    >
      {log.paused ? t("logs.resume") : t("logs.pause")}
    </Button>
  </div>
</Head>

<div class="stack gap-4">
  <div class="row filters">
    <label>
      <span>{t("logs.level")}</span>
      <select bind:value={level}>
        {#each LOG_LEVELS as option (option)}<option value={option}>{t(`logs.level.${option}`)}</option>{/each}
      </select>
    </label>
    <label>
      <span>{t("logs.component")}</span>
      <select bind:value={component}>
        <option value="">{t("logs.everyComponent")}</option>
        {#each log.components as option (option)}<option value={option}>{option}</option>{/each}
      </select>
    </label>
    <label>
      <span>{t("logs.slot")}</span>
      <input
        type="text"
        inputmode="numeric"
        size="10"
        autocomplete="off"
        bind:value={() => slot, (typed) => (typedSlot = typed)}
      />
    </label>
    <label>
      <span>{t("logs.search")}</span>
      <input type="search" autocomplete="off" spellcheck="false" bind:value={text} />
    </label>
  </div>
  <ErrorCard error={log.error} />
  {#if log.lines.length > 0}
    {#if log.more}<div><Button small onclick={() => void log.addOlder()}>{t("logs.older")}</Button></div>{/if}
    <VirtualList label={t("logs.title")} rows={log.lines} follow>
      {#snippet row(line: LogLine)}
        <span class="muted">{atExactClock(line.at_ms)}</span>
        <span class={line.level}>{line.level.toUpperCase().padEnd(5)}</span>
        <span class="muted">{line.component.padEnd(8)}</span>
        <button
          type="button"
          aria-label={t("logs.explain", { event: line.message })}
          onclick={() => (explainedLine = line)}
        >
          {line.message}
        </button>
        <span class="muted">{line.fields}</span>
      {/snippet}
    </VirtualList>
    <div role="status">
      {#if explainedLine === null}
        <p class="muted">{t("logs.choose")}</p>
      {:else}
        <Card title={explainedLine.message}><p>{explanation(explainedLine, log.explanations)}</p></Card>
      {/if}
    </div>
  {:else if log.loaded}
    <p role="status">{t("logs.none")}</p>
  {:else if log.error === null}
    <Skeleton rows={6} />
  {/if}
  <p><a href={href({ name: "report" })}>{t("report.open")}</a></p>
</div>

<style>
  label {
    display: grid;
    gap: var(--space-1);
    font-size: var(--size-1);
    font-weight: 600;
  }
  input,
  select {
    font-size: var(--size-2);
    font-weight: 400;
  }
  /* The message is a button, but is styled like the rest of its log line. */
  button {
    height: 24px;
    padding: 0;
    border: 0;
    background: none;
    color: inherit;
    font: inherit;
    text-decoration: underline dotted;
    text-underline-offset: 3px;
    cursor: help;
  }
  .filters {
    align-items: end;
  }
  .error {
    color: var(--bad);
    font-weight: 600;
  }
  .warn {
    color: var(--warn);
    font-weight: 600;
  }
</style>
