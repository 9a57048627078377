<script lang="ts">
  import { t } from "../../lib/messages";
  import Marker from "./Marker.svelte";
  import {
    linePath,
    neighbor,
    seriesColor,
    ticks,
    timeSpan,
    type MarkerKind,
    type Point,
    type TimeSpan,
  } from "./scale";

  /**
   * A chart of values over time. Time is divided into steps of `stepMs`, each with at most one point. Hovering or using
   * the arrow keys selects a point and shows its values. Screen readers get a table.
   */
  let {
    label,
    series,
    points,
    stepMs,
    unit,
    time,
    kind = "bars",
    height: minHeight = 150,
    span,
    markers = {},
    hasLegend = true,
    covers = [0],
    since,
    onopen,
  }: {
    label: string;
    /** The name of each series, in the same order as a point's `values`. */
    series: readonly string[];
    points: readonly Point[];
    stepMs: number;
    unit: string;
    /** Formats the start time of a step. */
    time: (ms: number) => string;
    /** `total` is a running total, which starts at zero. Only `lines` can show several series. */
    kind?: "bars" | "lines" | "total";
    /** The minimum height in pixels. The plot grows if its container has room. */
    height?: number;
    /** A period that the time axis always includes, even where there are no points. */
    span?: TimeSpan;
    /** The explanation of each kind of marker. A marker flags an unusually low or high point. */
    markers?: Partial<Record<MarkerKind, string>>;
    /** Without a legend, a marker is only explained when its step is selected. */
    hasLegend?: boolean;
    /** Values that the vertical axis always includes. */
    covers?: readonly number[];
    /** Moment to mark with a line. */
    since?: { at: number; label: string } | undefined;
    /** Called when the user clicks or presses Enter on a point that has missed duties. */
    onopen?: (point: Point) => void;
  } = $props();
  const hatchId = $props.id();

  /** Margins in pixels. The top one leaves room for a marker above a full bar. */
  const [TOP, RIGHT, BOTTOM] = [16, 6, 22];
  const MAX_BAR_WIDTH = 56;
  const DASHES = ["none", "7 3", "2 4", "9 3 2 3"];
  const numberFormat = new Intl.NumberFormat("en-GB", { maximumSignificantDigits: 3 });
  const suffix = $derived(unit === "%" ? unit : ` ${unit}`);
  const formatValue = (value: number | null): string =>
    value === null ? "–" : `${numberFormat.format(value)}${suffix}`;

  let width = $state(400);
  let measuredHeight = $state(0);
  const height = $derived(Math.max(minHeight, measuredHeight));
  let selectedIndex = $state<number | null>(null);

  // The ranges of the two axes.
  const { from, until } = $derived(timeSpan(points, stepMs, span));
  const allValues = $derived([...covers, ...points.flatMap(({ values }) => values.filter((value) => value !== null))]);
  const levels = $derived(ticks(Math.min(...allValues), Math.max(...allValues), height < 130 ? 2 : 4));
  const [low, high] = $derived([levels[0] ?? 0, levels.at(-1) ?? 1]);
  /** The values that get a grid line and a label. If all values are zero, there's no scale to show. */
  const gridLevels = $derived(allValues.every((value) => value === 0) ? [0] : levels);
  /** The left margin, which fits the longest axis label at about 6.5 pixels per character. */
  const left = $derived(
    12 + 6.5 * Math.max(formatValue(high).length, ...gridLevels.map((level) => numberFormat.format(level).length)),
  );

  // Conversions from times and values to pixels.
  const x = (ms: number): number => left + ((ms - from) / (until - from)) * (width - left - RIGHT);
  const y = (value: number): number => TOP + ((high - value) / (high - low)) * (height - TOP - BOTTOM);
  const stepWidth = $derived(x(from + stepMs) - left);
  const barWidth = $derived(Math.min(MAX_BAR_WIDTH, (stepWidth * 3) / 4));
  const middle = (ms: number): number => x(ms) + stepWidth / 2;
  /** A running total reaches its value at the end of the step. */
  const pointX = (ms: number): number => (kind === "total" ? x(ms + stepMs) : middle(ms));
  const steps = $derived(
    Array.from({ length: Math.ceil((until - from) / stepMs) }, (_, index) => from + index * stepMs),
  );

  /** The start times of the steps that get a label on the time axis, spaced so that the labels don't overlap. */
  const labeledSteps = $derived.by(() => {
    const labelWidth = 30 + 7 * time(from).length;
    const labelIntervalMs = Math.max(1, Math.ceil(labelWidth / Math.max(stepWidth, 0.01))) * stepMs;
    const starts = Array.from(
      { length: Math.ceil((until - from) / labelIntervalMs) },
      (_, index) => from + index * labelIntervalMs,
    );

    // Drop labels that would run past the right edge.
    return starts.filter((ms) => middle(ms) < width - labelWidth / 2 + 15);
  });

  const lineColor = (index: number): string => (series.length === 1 ? "var(--accent)" : seriesColor(index));
  const remarks = ({ note, marker }: Point): string[] =>
    [note, marker && markers[marker]].filter((remark) => remark !== undefined);
  /** The lines of a point's tooltip. */
  const describePoint = (one: Point): string[] => [
    ...one.values.map((value, index) =>
      series.length === 1 && kind !== "total" ? formatValue(value) : `${series[index] ?? ""}: ${formatValue(value)}`,
    ),
    ...remarks(one),
  ];
  const usedMarkers = $derived(
    (["low", "high"] as const).filter((wanted) => points.some(({ marker }) => marker === wanted)),
  );

  // The current point is the selected one, or the last one if none is selected.
  const at = $derived(Math.min(selectedIndex ?? Infinity, points.length - 1));
  const point = $derived(points[at]);
  const hasMissedDuties = $derived((point?.missed ?? 0) > 0);

  function onpointermove({ clientX, currentTarget }: PointerEvent & { currentTarget: HTMLElement }): void {
    const distances = points.map((one) =>
      Math.abs(middle(one.at) + currentTarget.getBoundingClientRect().left - clientX),
    );
    selectedIndex = distances.indexOf(Math.min(...distances));
  }

  function open(): void {
    if (point !== undefined && hasMissedDuties) onopen?.(point);
  }

  function onkeydown(event: KeyboardEvent): void {
    if (event.key === "Enter") open();
    if (event.key === "Escape") selectedIndex = null;
    const next = neighbor(event.key, at, points.length);
    if (next === null) return;
    event.preventDefault();
    selectedIndex = next;
  }
</script>

{#snippet bars()}
  <pattern id={hatchId} width="5" height="5" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
    <rect class="missed" width="2" height="5" />
  </pattern>
  {#each steps as ms (ms)}
    <rect class="track" x={middle(ms) - barWidth / 2} width={barWidth} y={y(high)} height={y(low) - y(high)} />
  {/each}
  {#each points as { at: ms, values, missed = 0, marker } (ms)}
    {const value = $derived(values[0] ?? 0)}
    {const start = $derived(middle(ms) - barWidth / 2)}
    <rect
      class={{ done: marker === undefined }}
      fill="url(#{hatchId})"
      x={start}
      width={barWidth}
      y={y(value)}
      height={y(0) - y(value)}
    />
    <!-- True to scale, so that a single miss doesn't look like an outage. -->
    <rect class="missed" x={start} width={barWidth} y={y(value + missed)} height={y(0) - y(missed)} />
    {#if marker !== undefined}<Marker kind={marker} x={middle(ms)} y={y(high) - TOP / 2} />{/if}
  {/each}
{/snippet}

{#snippet lines()}
  {#each series, index}
    <path
      d={linePath(points, index, stepMs, (ms, value) => `${middle(ms)} ${y(value)}`)}
      stroke={lineColor(index)}
      stroke-dasharray={DASHES[index % 4]}
    />
    {#each points as { at: ms, values } (ms)}
      {const value = $derived(values[index] ?? null)}
      {const isLarge = $derived(points.length === 1 || (selectedIndex !== null && ms === point?.at))}
      {#if value !== null}<circle cx={middle(ms)} cy={y(value)} r={isLarge ? 4 : 1.5} fill={lineColor(index)} />{/if}
    {/each}
  {/each}
{/snippet}

{#snippet total()}
  {const corners = $derived(points.map(({ at: ms, values }) => `L${pointX(ms)} ${y(values[0] ?? 0)}`))}
  {const line = $derived(`M${x(points[0]?.at ?? from)} ${y(0)}${corners.join("")}`)}
  <path class="filled" d="{line}V{y(0)}z" />
  <path d={line} stroke={lineColor(0)} />
  {#each points as { at: ms, values, marker } (ms)}
    {#if marker !== undefined}
      <Marker kind={marker} x={pointX(ms)} y={y(values[0] ?? 0)} />
    {:else if ms === point?.at}
      <circle cx={pointX(ms)} cy={y(values[0] ?? 0)} r="4" fill={lineColor(0)} />
    {/if}
  {/each}
{/snippet}

{#if point === undefined}
  <p class="empty small muted" style:min-height="{minHeight}px">{t("plot.empty")}</p>
{:else}
  <div class="plot">
    <div
      class={["area", { opens: onopen !== undefined && hasMissedDuties }]}
      style:min-height="{minHeight}px"
      role="slider"
      tabindex="0"
      aria-label={label}
      aria-valuemin={0}
      aria-valuemax={points.length - 1}
      aria-valuenow={at}
      aria-valuetext={[time(point.at), ...describePoint(point)].join(", ")}
      bind:clientWidth={width}
      bind:clientHeight={measuredHeight}
      {onpointermove}
      {onkeydown}
      onclick={open}
      onpointerleave={() => (selectedIndex = null)}
      onfocus={() => (selectedIndex = at)}
      onblur={() => (selectedIndex = null)}
    >
      <svg aria-hidden="true">
        {#if selectedIndex !== null}<rect
            class="chosen"
            x={x(point.at)}
            y={TOP}
            width={Math.max(1, stepWidth)}
            height={y(low) - TOP}
          />{/if}
        {#each gridLevels as level (level)}
          <line x1={left} x2={width} y1={y(level)} y2={y(level)} />
          <text x={left - 6} y={y(level) + 4} text-anchor="end">
            {level === gridLevels.at(-1) ? formatValue(level) : numberFormat.format(level)}
          </text>
        {/each}
        {#each labeledSteps as ms (ms)}<text x={middle(ms)} y={height - 4} text-anchor="middle">{time(ms)}</text>{/each}
        {#if since !== undefined && since.at > from && since.at < until}
          <line class="since" x1={x(since.at)} x2={x(since.at)} y1={TOP} y2={y(low)} />
          <text x={x(since.at) + 4} y={y(low) - 4}>{since.label}</text>
        {/if}
        {#if kind === "bars"}{@render bars()}{:else if kind === "lines"}{@render lines()}{:else}{@render total()}{/if}
      </svg>
      {#if selectedIndex !== null}
        <div class={["tip", "small", { late: middle(point.at) > (left + width) / 2 }]} aria-hidden="true">
          <strong>{time(point.at)}</strong>
          {#each describePoint(point) as fact, index (index)}<span>{fact}</span>{/each}
        </div>
      {/if}
    </div>
    {#if hasLegend && usedMarkers.length > 0}
      <p class="small muted legend" aria-hidden="true">
        {#each usedMarkers as marker (marker)}
          <span><svg width="14" height="14"><Marker kind={marker} x={7} y={7} /></svg>{markers[marker]}</span>
        {/each}
      </p>
    {/if}
    {#if series.length > 1}
      <ul class="row small" aria-hidden="true">
        {#each series as name, index (index)}
          <li>
            <svg width="26" height="8">
              <path d="M0 4H26" stroke={lineColor(index)} stroke-dasharray={DASHES[index % 4]} />
            </svg>
            {name}
          </li>
        {/each}
      </ul>
    {/if}
    <div class="aside">
      <table>
        <caption>{label}</caption>
        <thead>
          <tr>
            <th scope="col">{t("effect.period")}</th>{#each series as name, index (index)}<th scope="col">
                {name}
              </th>{/each}
          </tr>
        </thead>
        <tbody>
          {#each points as one (one.at)}
            <tr>
              <th scope="row">{time(one.at)}</th>{#each one.values as value, index (index)}<td>
                  {formatValue(value)}
                  {remarks(one).join(" ")}
                </td>{/each}
            </tr>
          {/each}
        </tbody>
      </table>
    </div>
  </div>
{/if}

<style>
  div {
    position: relative;
  }
  .aside {
    position: absolute;
  }
  .plot {
    display: flex;
    flex-direction: column;
  }
  .plot,
  .area {
    flex: 1;
  }
  .empty {
    display: grid;
    flex: 1;
    place-items: center;
    max-width: none;
    border-radius: var(--radius-input);
    background: var(--surface-2);
  }
  .legend {
    display: flex;
    flex-wrap: wrap;
    gap: 0 var(--space-4);
    align-self: end;
    margin-top: var(--space-1);
  }
  .legend span {
    display: flex;
    align-items: center;
    gap: var(--space-1);
  }
  .opens {
    cursor: pointer;
  }
  .area svg {
    position: absolute;
    width: 100%;
    height: 100%;
  }
  line {
    stroke: var(--border);
  }
  .since {
    stroke: var(--border-strong);
    stroke-dasharray: 2 3;
  }
  path {
    fill: none;
    stroke-width: 2;
    stroke-linejoin: round;
  }
  text {
    fill: var(--text-muted);
    font-size: 12px;
  }
  .done {
    fill: var(--ok);
    fill-opacity: 0.55;
  }
  .track {
    fill: var(--border);
    fill-opacity: 0.3;
  }
  .filled {
    fill: var(--accent);
    fill-opacity: 0.14;
  }
  .missed {
    fill: var(--bad);
  }
  .chosen {
    fill: var(--surface-2);
  }
  .tip {
    position: absolute;
    z-index: 4;
    top: 0;
    right: 0;
    display: grid;
    max-width: 60%;
    padding: var(--space-1) var(--space-3);
    border: 1px solid var(--border-strong);
    border-radius: var(--radius-input);
    background: var(--surface);
    pointer-events: none;
  }
  /* Moves the tooltip to the left when the selected point is in the right half. */
  .late {
    right: auto;
    left: 0;
  }
  ul {
    margin-top: var(--space-2);
  }
</style>
