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

  /**
   * A scrollable grid of duties. Each column is a slot, with the newest on the right, and each row is a kind of duty or
   * a validator. Only the cells near the viewport are rendered. One cell is "active": it's the grid's tab stop, and the
   * arrow keys move it.
   */
  let {
    timeline,
    rowsBy,
    nameOf = (validator) => validator,
    opened,
    onopen,
  }: {
    timeline: Timeline;
    rowsBy: RowsBy;
    /** Returns a validator's display name, given its index. */
    nameOf?: (validator: string) => string;
    /** The duty whose details are open. */
    opened: DutyPlace | null;
    onopen: (duty: DutyRecord) => void;
  } = $props();

  // Sizes in pixels.
  const CELL_WIDTH = 30;
  const ROW_HEIGHT = 40;
  const AXIS_HEIGHT = 44;
  const TIME_LABEL_WIDTH = 70;
  const MAX_HEIGHT = 10 * ROW_HEIGHT + AXIS_HEIGHT;

  let viewport = $state<HTMLElement>();
  let width = $state(600);
  let height = $state(300);
  let scrolled = $state({ left: 0, top: 0 });

  const { columns, rows } = $derived(timeline);

  /** Whether any row shows a validator's name, which needs more room than an index. */
  const hasValidatorNames = $derived(rowsBy === "validator" && rows.some(({ key }) => nameOf(key) !== key));

  // Where the user has moved the active cell. Until they do, it's at the open duty, or else at the newest slot. This
  // stores a slot rather than a column, because columns shift as duties arrive.
  let userPosition = $state<{ row: number; slot: string } | null>(null);
  const active = $derived.by(() => {
    const wanted = userPosition?.slot ?? opened?.slot;
    const found = columns.findIndex(({ slot }) => slot === wanted);
    return {
      row: Math.min(userPosition?.row ?? 0, rows.length - 1),
      column: found === -1 ? columns.length - 1 : found,
    };
  });

  const columnRange = $derived(visible(scrolled.left, width, CELL_WIDTH, columns.length));
  const rowRange = $derived(visible(scrolled.top, height, ROW_HEIGHT, rows.length));

  // The active cell is always rendered, because otherwise scrolling it out of view would lose the focus.
  const shownColumns = $derived(withActive(columnRange, active.column));
  const shownRows = $derived(withActive(rowRange, active.row));

  /** The time labels: one at the first column of each epoch (`opens`), unless it would overlap the previous label. */
  const labels = $derived.by(() => {
    const list: { at: number; dueMs: number }[] = [];
    columns.forEach(({ dueMs, opens }, index) => {
      const last = list.at(-1);
      if (opens && (last === undefined || (index - last.at) * CELL_WIDTH >= TIME_LABEL_WIDTH))
        list.push({ at: index, dueMs });
    });
    return list;
  });

  // A label is wider than a column, so include those that start a few columns to the left.
  const shownLabels = $derived(labels.filter(({ at }) => at >= columnRange.first - 4 && at < columnRange.end));

  /** Lists the indexes in a range, plus the active `index` if it's outside of that range. */
  function withActive({ first, end }: { first: number; end: number }, index: number): number[] {
    const list = Array.from({ length: end - first }, (_, step) => first + step);
    if (index >= 0 && index < first) list.unshift(index);
    if (index >= end) list.push(index);
    return list;
  }

  let stickToEnd = true;
  const followNewest: Attachment<HTMLElement> = (element) => {
    // The newest slot is at the right end. The view stays there while new columns arrive.
    $effect(() => {
      void columns.length;
      if (stickToEnd && opened === null) element.scrollLeft = element.scrollWidth;
    });
  };

  function onscroll(): void {
    if (viewport === undefined) return;
    scrolled = { left: viewport.scrollLeft, top: viewport.scrollTop };
    stickToEnd = viewport.scrollLeft + viewport.clientWidth >= viewport.scrollWidth - CELL_WIDTH;
  }

  function rowName(key: string): string {
    return rowsBy === "validator" ? nameOf(key) : t(`family.${key as Family}`);
  }

  /** Describes a cell for screen readers. If it has several duties, only the most important one is spelled out. */
  function cellLabel(row: number, column: number, duties: readonly DutyRecord[]): string {
    const where = `${t("slot.numbered", { slot: grouped(columns[column]?.slot ?? "0") })}, ${rowName(rows[row]?.key ?? "")}`;
    const first = foremost(duties);
    if (first === null) return `${where}: ${t("timeline.nothing")}`;
    const rest = duties.length > 1 ? `, ${count("timeline.more", duties.length - 1)}` : "";
    return `${where}, ${atClock(first.due_ms)}: ${dutyKind(first.kind)}, ${markWord(...markAndDelay(row, first))}${rest}`;
  }

  /** Returns the result and inclusion delay to draw. In a validator's row, they're for that validator only. */
  function markAndDelay(row: number, duty: DutyRecord): [Mark, number | null] {
    const validator = rowsBy === "validator" ? (rows[row]?.key ?? null) : null;
    return [markOf(duty, validator), worstDelay(duty, validator)];
  }

  /** Makes a cell active, then focuses it and scrolls to it once it has been rendered. */
  async function focusCell(row: number, column: number): Promise<void> {
    const slot = columns[column]?.slot;
    if (slot === undefined) return;
    userPosition = { row, slot };
    stickToEnd = false;
    await tick();
    const cell = viewport?.querySelector<HTMLElement>(`[data-cell="${row} ${column}"]`);
    cell?.focus({ preventScroll: true });
    cell?.scrollIntoView({ block: "nearest", inline: "nearest" });
  }

  function onkeydown(event: KeyboardEvent): void {
    const { row, column } = active;
    const lastRow = rows.length - 1;
    const lastColumn = columns.length - 1;
    const columnsPerPage = Math.max(1, Math.floor(width / CELL_WIDTH) - 1);
    const clamp = (value: number, most: number): number => Math.max(0, Math.min(most, value));

    // The cell that this key moves to, or `null` if it isn't a navigation key.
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
          return [row, clamp(column - columnsPerPage, lastColumn)];
        case "PageDown":
          return [row, clamp(column + columnsPerPage, lastColumn)];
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
      void focusCell(...target);
    } else if (event.key === "Enter" || event.key === " ") {
      event.preventDefault();
      openCell(row, column);
    }
  }

  function openCell(row: number, column: number): void {
    const slot = columns[column]?.slot;
    const duty = foremost(timeline.at(row, column));
    if (slot !== undefined) userPosition = { row, slot };
    if (duty !== null) onopen(duty);
  }
</script>

<div class="frame">
  <div class="names" aria-hidden="true" style:padding-top="{AXIS_HEIGHT}px">
    <div
      class={["window", { wide: hasValidatorNames }]}
      style:height="{Math.min(rows.length * ROW_HEIGHT, MAX_HEIGHT - AXIS_HEIGHT)}px"
    >
      {#each rowRange.end > rowRange.first ? rows.slice(rowRange.first, rowRange.end) : [] as row, step (row.key)}
        <span
          class={["name", { number: rowsBy === "validator" }]}
          title={rowName(row.key)}
          style:height="{ROW_HEIGHT}px"
          style:transform="translateY({(rowRange.first + step) * ROW_HEIGHT - scrolled.top}px)"
        >
          {rowName(row.key)}
        </span>
      {/each}
    </div>
  </div>
  <div
    class="view"
    {@attach followNewest}
    bind:this={viewport}
    bind:clientWidth={width}
    bind:clientHeight={height}
    style:max-height="{MAX_HEIGHT}px"
    {onscroll}
  >
    <div class="axis" aria-hidden="true" style:width="{columns.length * CELL_WIDTH}px" style:height="{AXIS_HEIGHT}px">
      {#each shownLabels as { at, dueMs } (at)}
        <span style:transform="translateX({at * CELL_WIDTH}px)">{atClock(dueMs)}</span>
      {/each}
    </div>
    <!-- svelte-ignore a11y_interactive_supports_focus -->
    <div
      class="grid"
      role="grid"
      aria-label={t("timeline.label")}
      aria-rowcount={rows.length}
      aria-colcount={columns.length}
      style:width="{columns.length * CELL_WIDTH}px"
      style:height="{rows.length * ROW_HEIGHT}px"
      {onkeydown}
    >
      {#each shownRows as row (rows[row]?.key)}
        <div role="row" aria-rowindex={row + 1}>
          {#each shownColumns as column (columns[column]?.slot)}
            {const duties = $derived(timeline.at(row, column))}
            {const first = $derived(foremost(duties))}
            {const [mark, delay] = $derived(first === null ? [null, null] : markAndDelay(row, first))}
            {const isActive = $derived(row === active.row && column === active.column)}
            <!-- Key presses are handled by the grid, not by each cell. -->
            <!-- svelte-ignore a11y_click_events_have_key_events -->
            <div
              role="gridcell"
              aria-colindex={column + 1}
              aria-label={cellLabel(row, column, duties)}
              data-cell="{row} {column}"
              tabindex={isActive ? 0 : -1}
              class={{ opens: columns[column]?.opens, missed: mark === "missed", filled: first !== null }}
              style:width="{CELL_WIDTH}px"
              style:height="{ROW_HEIGHT}px"
              style:transform="translate({column * CELL_WIDTH}px, {row * ROW_HEIGHT}px)"
              onclick={() => {
                openCell(row, column);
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
