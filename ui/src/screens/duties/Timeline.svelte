<script lang="ts">
  import type { DutyRecord, Mark } from "$api";
  import { tick } from "svelte";
  import type { Attachment } from "svelte/attachments";

  import MarkShape from "../../components/MarkShape.svelte";
  import { atClock, grouped } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import type { DutyPlace } from "../../lib/router";
  import { markOf, worstDelay } from "../../model/chain";
  import { foremost, type Family, type RowsBy, type Timeline } from "../../model/timeline";
  import { visible } from "../../model/visible";
  import { dutyKind, markWord } from "../../model/words";
  import { formOf } from "./form";

  let {
    timeline,
    rowsBy,
    nameOf = (validator) => validator,
    opened,
    onopen,
  }: {
    timeline: Timeline;
    rowsBy: RowsBy;
    /** Name of a validator, by its index. */
    nameOf?: (validator: string) => string;
    /** Duty whose details are open. */
    opened: DutyPlace | null;
    onopen: (duty: DutyRecord) => void;
  } = $props();

  const CELL = 30;
  const ROW = 40;
  const HEAD = 44;
  /** Width of a label with the time. */
  const LABEL = 70;
  const TALLEST = 10 * ROW + HEAD;

  let view = $state<HTMLElement>();
  let width = $state(600);
  let height = $state(300);
  let scrolled = $state({ left: 0, top: 0 });

  const { columns, rows } = $derived(timeline);
  /** Whether a validator has a name, which is longer than its index. */
  const isNamed = $derived(rowsBy === "validator" && rows.some(({ key }) => nameOf(key) !== key));
  // Starts at the open duty or the newest slot, until the user moves.
  let moved = $state<{ row: number; slot: string } | null>(null);
  const active = $derived.by(() => {
    const wanted = moved?.slot ?? opened?.slot;
    const found = columns.findIndex(({ slot }) => slot === wanted);
    return { row: Math.min(moved?.row ?? 0, rows.length - 1), column: found === -1 ? columns.length - 1 : found };
  });

  const across = $derived(visible(scrolled.left, width, CELL, columns.length));
  const down = $derived(visible(scrolled.top, height, ROW, rows.length));
  // The active cell is always drawn. Otherwise scrolling would remove the focus.
  const shownColumns = $derived(withActive(across, active.column));
  const shownRows = $derived(withActive(down, active.row));
  const labels = $derived.by(() => {
    const list: { at: number; dueMs: number }[] = [];
    columns.forEach(({ dueMs, opens }, index) => {
      const last = list.at(-1);
      if (opens && (last === undefined || (index - last.at) * CELL >= LABEL)) list.push({ at: index, dueMs });
    });
    return list;
  });
  const shownLabels = $derived(labels.filter(({ at }) => at >= across.first - 4 && at < across.end));

  function withActive({ first, end }: { first: number; end: number }, index: number): number[] {
    const list = Array.from({ length: end - first }, (_, step) => first + step);
    if (index >= 0 && index < first) list.unshift(index);
    if (index >= end) list.push(index);
    return list;
  }

  let stickToEnd = true;
  const kept: Attachment<HTMLElement> = (element) => {
    // The newest slot is at the right end. The view stays there while new columns arrive.
    $effect(() => {
      void columns.length;
      if (stickToEnd && opened === null) element.scrollLeft = element.scrollWidth;
    });
  };

  function onscroll(): void {
    if (view === undefined) return;
    scrolled = { left: view.scrollLeft, top: view.scrollTop };
    stickToEnd = view.scrollLeft + view.clientWidth >= view.scrollWidth - CELL;
  }

  function rowName(key: string): string {
    return rowsBy === "validator" ? nameOf(key) : t(`family.${key as Family}`);
  }

  function label(row: number, column: number, duties: readonly DutyRecord[]): string {
    const where = `${t("slot.numbered", { slot: grouped(columns[column]?.slot ?? "0") })}, ${rowName(rows[row]?.key ?? "")}`;
    const first = foremost(duties);
    if (first === null) return `${where}: ${t("timeline.nothing")}`;
    const rest = duties.length > 1 ? `, ${count("timeline.more", duties.length - 1)}` : "";
    return `${where}, ${atClock(first.due_ms)}: ${dutyKind(first.kind)}, ${markWord(...drawn(row, first))}${rest}`;
  }

  /** Result and inclusion delay of a duty in a row. */
  function drawn(row: number, duty: DutyRecord): [Mark, number | null] {
    const validator = rowsBy === "validator" ? (rows[row]?.key ?? null) : null;
    return [markOf(duty, validator), worstDelay(duty, validator)];
  }

  async function go(row: number, column: number): Promise<void> {
    const slot = columns[column]?.slot;
    if (slot === undefined) return;
    moved = { row, slot };
    stickToEnd = false;
    await tick();
    const cell = view?.querySelector<HTMLElement>(`[data-cell="${row} ${column}"]`);
    cell?.focus({ preventScroll: true });
    cell?.scrollIntoView({ block: "nearest", inline: "nearest" });
  }

  function onkeydown(event: KeyboardEvent): void {
    const { row, column } = active;
    const [lastRow, lastColumn] = [rows.length - 1, columns.length - 1];
    const page = Math.max(1, Math.floor(width / CELL) - 1);
    const clamp = (value: number, most: number): number => Math.max(0, Math.min(most, value));
    const target = ((): [number, number] | null => {
      switch (event.key) {
        case "ArrowLeft":
          return [row, clamp(column - 1, lastColumn)];
        case "ArrowRight":
          return [row, clamp(column + 1, lastColumn)];
        case "ArrowUp":
          return [clamp(row - 1, lastRow), column];
        case "ArrowDown":
          return [clamp(row + 1, lastRow), column];
        case "PageUp":
          return [row, clamp(column - page, lastColumn)];
        case "PageDown":
          return [row, clamp(column + page, lastColumn)];
        case "Home":
          return [row, 0];
        case "End":
          return [row, lastColumn];
        default:
          return null;
      }
    })();
    if (target !== null) {
      event.preventDefault();
      void go(...target);
    } else if (event.key === "Enter" || event.key === " ") {
      event.preventDefault();
      open(row, column);
    }
  }

  function open(row: number, column: number): void {
    const slot = columns[column]?.slot;
    const duty = foremost(timeline.at(row, column));
    if (slot !== undefined) moved = { row, slot };
    if (duty !== null) onopen(duty);
  }
</script>

<div class="frame">
  <div class="names" aria-hidden="true" style:padding-top="{HEAD}px">
    <div class="window" class:wide={isNamed} style:height="{Math.min(rows.length * ROW, TALLEST - HEAD)}px">
      {#each down.end > down.first ? rows.slice(down.first, down.end) : [] as row, step (row.key)}
        <span
          class="name"
          title={rowName(row.key)}
          class:number={rowsBy === "validator"}
          style:height="{ROW}px"
          style:transform="translateY({(down.first + step) * ROW - scrolled.top}px)"
        >
          {rowName(row.key)}
        </span>
      {/each}
    </div>
  </div>
  <div
    class="view"
    {@attach kept}
    bind:this={view}
    bind:clientWidth={width}
    bind:clientHeight={height}
    style:max-height="{TALLEST}px"
    {onscroll}
  >
    <div class="axis" aria-hidden="true" style:width="{columns.length * CELL}px" style:height="{HEAD}px">
      {#each shownLabels as { at, dueMs } (at)}
        <span style:transform="translateX({at * CELL}px)">{atClock(dueMs)}</span>
      {/each}
    </div>
    <!-- svelte-ignore a11y_interactive_supports_focus -->
    <div
      class="grid"
      role="grid"
      aria-label={t("timeline.label")}
      aria-rowcount={rows.length}
      aria-colcount={columns.length}
      style:width="{columns.length * CELL}px"
      style:height="{rows.length * ROW}px"
      {onkeydown}
    >
      {#each shownRows as row (rows[row]?.key)}
        <div role="row" aria-rowindex={row + 1}>
          {#each shownColumns as column (columns[column]?.slot)}
            {@const duties = timeline.at(row, column)}
            {@const first = foremost(duties)}
            {@const [mark, delay] = first === null ? [null, null] : drawn(row, first)}
            {@const isActive = row === active.row && column === active.column}
            <!-- The grid handles the keys. -->
            <!-- svelte-ignore a11y_click_events_have_key_events -->
            <div
              role="gridcell"
              aria-colindex={column + 1}
              aria-label={label(row, column, duties)}
              data-cell="{row} {column}"
              tabindex={isActive ? 0 : -1}
              class:opens={columns[column]?.opens}
              class:missed={mark === "missed"}
              class:filled={first !== null}
              style:width="{CELL}px"
              style:height="{ROW}px"
              style:transform="translate({column * CELL}px, {row * ROW}px)"
              onclick={() => {
                open(row, column);
              }}
            >
              {#if first !== null && mark !== null}<MarkShape {mark} {delay} form={formOf(first.kind)} />{/if}
            </div>
          {/each}
        </div>
      {/each}
    </div>
  </div>
</div>

<style>
  .frame {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
  }
  .names {
    min-width: 6.5rem;
    padding-inline: var(--space-5) var(--space-3);
    border-inline-end: 1px solid var(--border);
  }
  .window {
    position: relative;
    overflow: hidden;
    min-width: 5rem;
  }
  .wide {
    min-width: 10rem;
  }
  .name {
    position: absolute;
    display: flex;
    align-items: center;
    font-size: var(--size-1);
    font-weight: 600;
    white-space: nowrap;
  }
  .view {
    position: relative;
    overflow: auto;
  }
  .axis {
    position: sticky;
    top: 0;
    z-index: 2;
    background: var(--surface);
  }
  .axis span {
    position: absolute;
    bottom: var(--space-2);
    padding-inline-start: var(--space-2);
    border-inline-start: 1px solid var(--border-strong);
    color: var(--text-muted);
    font-size: var(--size-1);
    white-space: nowrap;
  }
  .grid {
    position: relative;
  }
  [role="gridcell"] {
    position: absolute;
    display: grid;
    place-items: center;
    border-bottom: 1px solid var(--border);
  }
  .opens {
    border-inline-start: 1px solid var(--border);
  }
  .filled {
    cursor: pointer;
  }
  .filled:hover {
    background: var(--surface-2);
  }
  .missed {
    background: var(--bad-soft);
  }
  [role="gridcell"]:focus-visible {
    z-index: 1;
    outline-offset: -2px;
  }
</style>
