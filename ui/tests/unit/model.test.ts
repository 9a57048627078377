import type { DepositStep, DutyRecord, NodeView, OperatorStatus } from "$api";
import { describe, expect, test } from "vitest";

import { HeldClock, START_MS } from "../../src/backend/fake/clocks";
import { difference } from "../../src/backend/fake/difference";
import { HOODI, World } from "../../src/backend/fake/world";
import { dutiesOf, href, parseRoute } from "../../src/lib/router";
import { applyUpdate } from "../../src/model/apply";
import { chainVerdict, markOf, worstDelay, type ChainVerdict } from "../../src/model/chain";
import { percent, permille, slots } from "../../src/model/chart";
import { dutiesCsv } from "../../src/model/csv";
import { applyEvent, isStale, noConnection, shownHealth } from "../../src/model/connection";
import { stakesIn } from "../../src/model/currency";
import { reachText, extendedCount } from "../../src/model/signing-history";
import { findDuty, foremost, nextPageBefore, timeline } from "../../src/model/timeline";
import { steps } from "../../src/model/trace";
import { visible } from "../../src/model/visible";
import {
  fileFor,
  isSame,
  lockWord,
  neededDeposits,
  needsConfirmation,
  totalOf,
} from "../../src/screens/deposit/deposit";

const duties = new World().duties(START_MS);
const missed = duties.find(({ outcome }) => outcome.kind === "missed");
const sent = duties.find(({ outcome }) => outcome.kind === "sent");
if (missed === undefined || sent === undefined) throw new Error("the fake has duties of both kinds");

describe("the view", () => {
  const world = new World();
  const at = (ms: number): NodeView => {
    world.seq += 1;
    return world.view(START_MS + ms);
  };
  const [first, second, third] = [at(0), at(5_000), at(10_000)];

  test("accepts only an update that follows it", () => {
    expect(applyUpdate(first, difference(first, second))).toEqual(second);
    expect(applyUpdate(first, difference(second, third))).toBeNull();
  });

  test("ignores updates after a missed one until the next snapshot", () => {
    const held = applyEvent(noConnection, { kind: "event", event: { snapshot: first } });
    const gap = applyEvent(held, { kind: "event", event: { update: difference(second, third) } });
    expect(gap).toMatchObject({ gap: true, view: first });
    expect(applyEvent(gap, { kind: "event", event: { update: difference(first, second) } }).view).toBe(first);
    expect(applyEvent(gap, { kind: "event", event: { snapshot: third } })).toMatchObject({ gap: false, view: third });
  });

  test("is stale after 15 seconds", () => {
    expect([15_000, 15_001].map((age) => isStale(first, first.at_ms + age))).toEqual([false, true]);
    expect(shownHealth(first.health, true).flame).toBe("ash");
  });
});

describe("an address", () => {
  const cluster = "0xab/c";
  test.each([
    [{ name: "home" }],
    [{ name: "cluster", cluster }],
    [dutiesOf(cluster, { duty: { slot: "12", kind: "attester" }, misses: true, before: "40" })],
    [dutiesOf(null)],
    [{ name: "health", cluster }],
    [{ name: "settings", tab: "privacy" }],
    [{ name: "settings", tab: "node", part: "beacons" }],
    [{ name: "slashing", cluster: null }],
    [{ name: "keys", cluster }],
    [{ name: "setup", step: "beacon" }],
    [{ name: "exit", cluster: null }],
    [{ name: "manage", cluster }],
    [{ name: "manage", cluster: null }],
    [{ name: "diversity", cluster }],
    [{ name: "drills", cluster: null }],
    [{ name: "join", link: null }],
    [{ name: "join", link: "hearth://join/1/aB-_9" }],
    [{ name: "start", question: "who" }],
    [{ name: "plan" }],
    [{ name: "existing", validator: null, way: null }],
    [{ name: "existing", validator: "7", way: "split" }],
    [{ name: "existing", validator: "7", way: "split", page: "plan" }],
    [{ name: "existing", validator: null, way: null, page: "beacon" }],
    [{ name: "charter", cluster }],
    [{ name: "deposit", cluster }],
    [{ name: "forming" }],
    [{ name: "logs", slot: "12" }],
    [{ name: "report" }],
    [{ name: "glossary" }],
    [{ name: "key-shares" }],
    [{ name: "validators", cluster, find: "0xab c" }],
    [{ name: "ssv", page: "keys" }],
    [{ name: "ssv", page: null }],
    [{ name: "hire", way: "split", question: "shares" }],
    [{ name: "fees", account: null, page: "exit" }],
  ] as const)("of %o opens the same route", (route) => {
    expect(parseRoute(href(route))).toEqual(route);
  });

  test.each(["#/settings/none", "#/keys/more", "#/%E0%A4%A", "#/clusters/x/y", "#/ceremony", "#/join/1", "#/ssv/none"])(
    "that is invalid, %s, opens the page for unknown addresses",
    (hash) => {
      expect(parseRoute(hash).name).toBe("not-found");
    },
  );

  test.each([
    ["#/slashing", "slashing"],
    ["#/clusters/x/exit", "exit"],
    ["#/drills", "drills"],
    ["#/settings/security", "shares"],
  ])("that is not in the menu, %s, stays valid", (hash, name) => {
    expect(parseRoute(hash).name).toBe(name);
  });

  test("with an invalid duty opens no duty", () => {
    expect(parseRoute("#/duties?slot=-1&kind=attester")).toMatchObject({ duty: null });
    expect(parseRoute("#/duties?slot=1&kind=toString")).toMatchObject({ duty: null });
    expect(parseRoute("#/duties?before=soon")).toMatchObject({ before: null });
  });
});

describe("the timeline", () => {
  const lines = timeline(duties, HOODI, "family");
  test("has a column for each slot with a duty, oldest first", () => {
    const slots = lines.columns.map(({ slot }) => Number(slot));
    expect(slots).toEqual([...new Set(slots)].sort((a, b) => a - b));
    const opened = lines.columns.filter(({ opens }) => opens).map(({ epoch }) => epoch);
    expect(new Set(opened).size).toBe(opened.length);
  });

  test("shows a missed duty first, and every duty somewhere", () => {
    expect(foremost([sent, missed])).toBe(missed);
    const placed = lines.rows.flatMap((_, row) => lines.columns.flatMap((_, column) => lines.at(row, column)));
    expect(placed).toHaveLength(duties.length);
    expect(findDuty(duties, missed)).toBe(missed);
  });

  test("starts the next page with the slot in which this one was cut", () => {
    const page = [{ ...sent, slot: "100" }];
    expect(nextPageBefore({ duties: page, more: true })).toBe("101");
    expect(nextPageBefore({ duties: page, more: false })).toBeNull();
  });

  test("draws only the visible ones of 10,000 columns", () => {
    const { first, end } = visible(150_000, 800, 30, 10_000);
    expect(first).toBeLessThanOrEqual(5_000);
    expect(end - first).toBeLessThan(60);
    expect(visible(1e9, 800, 30, 10)).toEqual({ first: 10, end: 10 });
  });
});

describe("the result of a duty", () => {
  const base = { ...sent, validators: ["7", "9"], on_chain: null };
  const chain = (delays: (number | null)[], best: number, settled: boolean) => ({
    on_chain: { delays, best, settled, network: null },
  });

  test.each<[string, Partial<DutyRecord>, ChainVerdict["kind"]]>([
    ["not searched for", {}, "unknown"],
    ["all included", chain([1, 3], 1, true), "included"],
    ["one not found yet", chain([1, null], 1, false), "partly"],
    ["none found yet", chain([null, null], 1, false), "awaited"],
    ["one never included", chain([1, null], 1, true), "partly"],
    ["none included", chain([null, null], 1, true), "absent"],
  ])("says what the chain has included: %s", (_, change, kind) => {
    expect(chainVerdict({ ...base, ...change }).kind).toBe(kind);
  });

  test("is separate for each validator", () => {
    const duty = { ...base, ...chain([1, 3], 1, true) };
    expect([markOf(duty, "7"), markOf(duty, "9"), worstDelay(duty, "9")]).toEqual(["done", "late", 3]);
  });
});

test("a missed duty reaches no stage after the failed one", () => {
  const kinds = steps(missed).map(({ kind }) => kind);
  expect(kinds).toHaveLength(5);
  expect(kinds.filter((kind) => kind === "failed")).toHaveLength(1);
  expect(kinds.slice(kinds.indexOf("failed") + 1).every((kind) => kind === "unreached")).toBe(true);
});

test("an operator's name is no formula in a spreadsheet", () => {
  const outcome = { ...missed.outcome, sentence: '=HYPERLINK("x"), and more' } as DutyRecord["outcome"];
  expect(dutiesCsv([{ ...missed, outcome }])).toContain(`"'=HYPERLINK(""x""), and more"`);
});

test.each([
  ["Sam;=1+1", `"Sam;'=1+1"`],
  ["Sam\t+1", `"Sam\t'+1"`],
  ["Sam,@SUM(1)", `"Sam,'@SUM(1)"`],
  ["Sam\r\n-1+1", `"Sam\r\n'-1+1"`],
  ['Sam; "=1";=2', `"Sam; ""'=1"";'=2"`],
  ["Sam;\0＝1", `"Sam;\0'＝1"`],
  ["  =1", "  '=1"],
  ["-1;-1+1", `"'-1;'-1+1"`],
  ["Sam; Mary-Ann", `"Sam; Mary-Ann"`],
  ["-12", "-12"],
  ["-0.0023", "-0.0023"],
])("%j is exported as %j, so that no separator leads to a formula", (sentence, field) => {
  const outcome = { ...missed.outcome, sentence } as DutyRecord["outcome"];
  expect(dutiesCsv([{ ...missed, outcome }])).toContain(`,${field},`);
});

test("a signing history is summarized in one line", () => {
  const [nothing, some] = [
    { source: null, target: null, block: null },
    { source: "6", target: "7", block: "1234" },
  ];
  expect(reachText(nothing)).toBe("nothing");
  expect(reachText(some)).toBe("attestations 6 → 7, blocks up to slot 1,234");
  const one = { pubkey: "0x", before: nothing, after: some, slashable: 0 };
  const validators = [one, { ...one, after: nothing }];
  expect(extendedCount({ imported: false, validators, silent: 0, strangers: 0 })).toBe(1);
});

test("a held clock runs due timers in order", () => {
  const clock = new HeldClock();
  const done: string[] = [];
  clock.after(3, () => done.push("later"));
  clock.every(2, () => done.push("tick"));
  clock.advance(4);
  expect(done).toEqual(["tick", "later", "tick"]);
});

test("a chart rounds so that only a perfect result is 100%", () => {
  const tallies = [
    { done: 3, missed: 1 },
    { done: 0, missed: 0 },
    { done: 9_999, missed: 1 },
    { done: 1, missed: 0, unknown: 1 },
  ];
  expect(tallies.map(permille)).toEqual([750, null, 999, 500]);
  expect([null, 1_000, 1_001, 2_000, 1_250].map(slots)).toEqual(["–", "1", "1.01", "2", "1.25"]);
  expect([null, 1_000, 999, 750].map(percent)).toEqual(["–", "100%", "99.9%", "75%"]);
});

describe("before a deposit", () => {
  const seat = (number: number, lock: OperatorStatus["lock"]): OperatorStatus => ({
    number,
    nickname: number === 3 ? "Priya" : "",
    me: number === 1,
    state: "here",
    path: "direct",
    dialled_in: true,
    rtt_ms: 1,
    last_seen_ms: 1,
    client: "hearth",
    version: "1",
    clock_offset_ms: 0,
    started_ms: null,
    lock,
    chain: "following",
    misfit: null,
    condition: null,
    contradicted_ms: null,
    backup: "tested",
    asks_change: false,
    dependencies: [],
    managed_clients: [],
  });
  test.each([
    ["unknown", false, false],
    ["proven", true, false],
    ["confirmed", true, false],
    ["not_reported", false, true],
    ["in_validator_client", false, true],
    ["other_lock", false, false],
    ["no_key_share", false, false],
  ] as const)("an operator with lock state %s has its own text", (lock, same, word) => {
    expect([isSame(seat(3, lock)), needsConfirmation(seat(3, lock))]).toEqual([same, word]);
    const words = (
      ["unknown", "proven", "confirmed", "not_reported", "in_validator_client", "other_lock", "no_key_share"] as const
    ).map((other) => lockWord(seat(3, other)));
    expect(words.filter((one) => one === lockWord(seat(3, lock)))).toHaveLength(1);
  });

  test("the offered deposit file has the amount of the step", () => {
    const file = (eths: number) => ({
      path: `${eths}`,
      hash: "",
      deposits: [{ pubkey: "0x", withdrawal_address: "0x", amount: `${eths}000000000` }],
    });
    const chosen = (step: DepositStep, ...amounts: number[]) => fileFor(step, amounts.map(file))?.path ?? null;
    const first: DepositStep = { kind: "first", validators: 1, amount: "1000000000", whole: false, blind: false };
    const rest: DepositStep = { kind: "rest", validators: 1, amount: "32000000000", missing: "31000000000" };
    expect([chosen(first, 1, 32), chosen(rest, 1, 32), chosen(rest, 1), chosen({ kind: "complete" }, 1, 32)]).toEqual([
      "1",
      "32",
      null,
      null,
    ]);
    for (const kind of ["unknown", "complete"] as const) expect(chosen({ kind }, 1, 32)).toBeNull();
    expect(chosen({ kind: "settling", validators: 1 }, 1, 32)).toBeNull();
    expect(chosen({ kind: "elsewhere", validators: 1, found: "", planned: "" }, 1, 32)).toBeNull();
  });

  test("only validators that need the deposit are named", () => {
    const deposits = ["0xa", "0xb"].map((pubkey) => ({ pubkey, withdrawal_address: "0x", amount: "32000000000" }));
    const named = (known: { validators: string[] }) => neededDeposits(known, { deposits }).map(({ pubkey }) => pubkey);
    expect(named({ validators: ["0xb"] })).toEqual(["0xb"]);
    expect(named({ validators: [] }), "the chain hasn't been read").toEqual(["0xa", "0xb"]);
  });

  test("the limits of a stake are in the currency of the network", () => {
    expect(stakesIn("chiado")).toEqual({ least: "1 GNO", most: "64 GNO" });
  });

  test("the total covers every validator that needs the deposit", () => {
    const first: DepositStep = { kind: "first", validators: 2, amount: "1000000000", whole: false, blind: false };
    const rest: DepositStep = { kind: "rest", validators: 2, amount: "32000000000", missing: "31000000000" };
    expect([first, rest, { kind: "complete" } as const].map(totalOf)).toEqual(["2000000000", "62000000000", "0"]);
  });
});
