import { NOTHING_CHANGED, type DutyRecord } from "$api";
import { render, screen } from "@testing-library/svelte";
import { expect, test } from "vitest";

import ErrorCard from "../../src/components/ErrorCard.svelte";
import Facts from "../../src/components/Facts.svelte";
import NodeCommand from "../../src/components/NodeCommand.svelte";
import Plot from "../../src/components/plot/Plot.svelte";
import Timeline from "../../src/screens/duties/Timeline.svelte";
import { START_MS } from "../../src/backend/fake/clocks";
import { HOODI, World } from "../../src/backend/fake/world";
import { ownError } from "../../src/backend/errors";
import { timeline } from "../../src/model/timeline";
import WithApp from "./WithApp.svelte";

test("an error card shows the raw error only in its details", () => {
  render(ErrorCard, { props: { error: ownError("not_running", "os error 13") } });
  const card = screen.getByRole("alert");
  const { message, remedy, stake } = ownError("not_running", null);
  expect([...card.querySelectorAll("p")].map((line) => line.textContent)).toEqual([`${message} ${remedy}`, stake]);
  expect(card.querySelector("details")?.textContent).toContain("os error 13");
});

test.each(["not_allowed", "bad_request", "too_much", "unwritable", "not_ready"])(
  "an error card for %s doesn't promise that nothing was changed",
  (code) => {
    const error = { code, message: "It failed.", stake: NOTHING_CHANGED, remedy: "Check it.", details: null };
    render(ErrorCard, { props: { error } });
    const lines = [...screen.getByRole("alert").querySelectorAll("p")];
    expect(lines.map((line) => line.textContent)).toEqual(["It failed. Check it."]);
  },
);

test.each([true, false])("a command says where to run it if it came from a server: %s", (isUsed) => {
  const wrapperProps = { app: { server: { isUsed } } };
  render(NodeCommand, { props: { command: "hearth doctor" } }, { wrapper: WithApp, wrapperProps });
  expect(screen.getByText("hearth doctor")).toBeTruthy();
  expect(screen.queryByText(/came from your server\. Only run it there/) !== null).toBe(isUsed);
});

test("rows with the same name are all shown", () => {
  // An hour comes twice when summer time ends.
  const points = [0, 1, 2].map((at) => ({ at, values: [1] }));
  render(Plot, {
    props: { label: "By hour", series: ["Done"], points, from: 0, until: 2, stepMs: 1, unit: "%", time: () => "02:00" },
  });
  expect(screen.getAllByRole("rowheader", { name: "02:00" })).toHaveLength(3);
  render(Facts, { props: { facts: ["hearth 0.1.0", "charon v1.6.2"].map((value) => ({ term: "Alex", value })) } });
  expect(screen.getAllByText("Alex")).toHaveLength(2);
});

test("a timeline with 10,000 cells creates only visible ones", () => {
  const [one] = new World().duties(START_MS);
  if (one === undefined) throw new Error("the fake has duties");
  const validators = Array.from({ length: 20 }, (_, index) => String(index));
  const duties: DutyRecord[] = Array.from({ length: 500 }, (_, index) => ({
    ...one,
    slot: String(9_000 - index),
    validators,
  }));
  render(Timeline, {
    props: {
      timeline: timeline(duties, HOODI, "validator"),
      rowsBy: "validator",
      opened: null,
      onopen: () => undefined,
    },
  });
  const grid = screen.getByRole("grid");
  expect(["aria-rowcount", "aria-colcount"].map((count) => Number(grid.getAttribute(count)))).toEqual([20, 500]);
  const cells = grid.querySelectorAll("[role=gridcell]");
  expect(cells.length).toBeGreaterThan(0);
  expect(cells.length).toBeLessThan(1_000);
  expect([...cells].filter((cell) => cell.getAttribute("tabindex") === "0")).toHaveLength(1);
});

test.each([
  [0, 0],
  [1, 1],
  [3, 1],
])("%i values give %i plots", (length, plots) => {
  const points = Array.from({ length }, (_, at) => ({ at, values: [97] }));
  render(Plot, { props: { label: "Done", series: ["Done"], points, stepMs: 1, unit: "%", time: String } });
  expect(screen.queryAllByRole("slider")).toHaveLength(plots);
  expect(screen.queryAllByText("97%")).toHaveLength(length);
});

test("a screen reader hears which step of a plot is marked", () => {
  const points = [
    { at: 0, values: [99.9] },
    { at: 1, values: [80], marker: "low" as const },
  ];
  const markers = { low: "Outage" };
  render(Plot, { props: { label: "Done", series: ["Done"], points, markers, stepMs: 1, unit: "%", time: String } });
  expect(screen.getByRole("slider").getAttribute("aria-valuetext")).toBe("1, 80%, Outage");
  expect(screen.getAllByRole("cell", { name: /Outage/ })).toHaveLength(1);
});
