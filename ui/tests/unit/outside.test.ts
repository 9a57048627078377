import type { AlertKind, Measured } from "$api";
import { describe, expect, test } from "vitest";

import type { AppShell } from "../../src/backend/backend";
import { ownError } from "../../src/backend/errors";
import type { App } from "../../src/model/app.svelte";
import { followLink, openManual, openSettings, showFile } from "../../src/model/outside";
import { settingsAgainst, settingsFor } from "../../src/screens/health/fix";

const PAGE = "https://hoodi.launchpad.ethereum.org";

/** App whose system opens everything or nothing. `null`: a plain browser. */
function appThat(opens: boolean | null): { app: App; opened: string[]; copied: string[]; shown: string[] } {
  const opened: string[] = [];
  const copied: string[] = [];
  const shown: string[] = [];
  const open = (what: string): Promise<void> => {
    if (opens !== true) return Promise.reject(new Error("no program"));
    opened.push(what);
    return Promise.resolve();
  };
  const shell: Partial<AppShell> = { openPage: open, openManual: open, showFile: open, openSettings: open };
  const app = {
    practice: null,
    server: { isUsed: false },
    backend: { app: opens === null ? null : shell },
    copy: (text: string) => {
      copied.push(text);
      return Promise.resolve(text);
    },
    toasts: { show: (text: string) => shown.push(text) },
  } as unknown as App;
  return { app, opened, copied, shown };
}

/** Follows the link. Returns whether the window still follows it as well. */
async function follow(app: App): Promise<boolean> {
  let followed = true;
  followLink(
    app,
    {
      preventDefault: () => {
        followed = false;
      },
    } as Event,
    PAGE,
  );
  await settle();
  return followed;
}

/** Lets finished requests take effect. */
async function settle(): Promise<void> {
  for (let step = 0; step < 10; step += 1) await Promise.resolve();
}

describe("a link to a web page", () => {
  test("stays a link in a plain browser", async () => {
    const { app, copied } = appThat(null);
    expect([await follow(app), copied]).toEqual([true, []]);
  });

  test("opens the browser from the app", async () => {
    const { app, opened, copied } = appThat(true);
    expect([await follow(app), opened, copied]).toEqual([false, [PAGE], []]);
  });

  test("is copied if no browser opens", async () => {
    const { app, copied } = appThat(false);
    expect([await follow(app), copied]).toEqual([false, [PAGE]]);
  });
});

test("the path of a file is copied if no file manager opens", async () => {
  for (const [opens, paths] of [
    [true, []],
    [false, ["/a.json"]],
  ] as const) {
    const { app, copied } = appThat(opens);
    showFile(app, "/a.json");
    await settle();
    expect(copied).toEqual(paths);
  }
});

test("settings that do not open leave a message", async () => {
  const { app, shown } = appThat(false);
  openSettings(app, "clock");
  await settle();
  const { message, remedy } = ownError("internal", null);
  expect(shown).toEqual([`${message} ${remedy}`]);
});

test("the manual opens on the cited page, or leaves a message", async () => {
  for (const [opens, pages, messages] of [
    [true, ["servers"], 0],
    [false, [], 1],
  ] as const) {
    const { app, opened, shown } = appThat(opens);
    openManual(app, "servers");
    await settle();
    expect([opened, shown.length]).toEqual([pages, messages]);
  }
});

test("checks and alerts about the computer lead to the settings of the system", () => {
  const checks: Measured[] = [
    { check: "clock", offset_ms: 240, source: "time_servers" },
    { check: "clock", offset_ms: null, source: "nobody" },
    { check: "sleep", setting: { kind: "when_idle", minutes: 20 }, slept: 0, awake: { kind: "not_needed" } },
    { check: "disk", free_mib: 90, full_in_days: null },
    { check: "memory", available_mib: 90 },
    { check: "power", source: "battery", minutes_left: 9 },
  ];
  expect(checks.map(settingsFor)).toEqual(["clock", null, "sleep", "storage", "memory", "power"]);
  const alerts: AlertKind[] = [
    { code: "clock_off", offset_ms: 240 },
    { code: "disk_low", free_mib: 90, full_in_days: null },
    { code: "node_away", minutes: 480, asleep: true, missed: 3, unknown: 0 },
    { code: "node_away", minutes: 480, asleep: false, missed: 3, unknown: 0 },
    { code: "on_battery", minutes_left: 9 },
  ];
  expect(alerts.map(settingsAgainst)).toEqual(["clock", "storage", "sleep", null, "power"]);
});

test("an address of a server that does not open is not copied", async () => {
  const { app, copied, shown } = appThat(false);
  await follow(Object.assign(app, { server: { isUsed: true } }));
  expect([copied, shown.length]).toEqual([[], 1]);
});
