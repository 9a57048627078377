import { readFileSync } from "node:fs";

import type { ChainCheck, SearchHomeRequest } from "$api";
import { describe, expect, test } from "vitest";

import type { Backend } from "../../src/backend/backend";
import { searchHome } from "../../src/backend/fake/checks";
import { seat, World } from "../../src/backend/fake/world";
import { HomeSearch } from "../../src/model/home-search.svelte";
import { backupWord } from "../../src/screens/deposit/deposit";
import { fetchedSummary } from "../../src/screens/deposit/more-deposits";
import { chainSummary, chainWord, preventsDeposit, queueProgress } from "../../src/screens/deposit/progress";
import { GUIDES } from "../../src/screens/node/guides";

const DAY_MS = 86_400_000;
// At noon, so that the day is the same in most time zones.
const NOW_MS = Date.UTC(2026, 0, 1, 12);

test.each([
  [1_204, 72, "Your deposit is number 1,204 in the queue. Activation is expected around 14 March."],
  [1_204, 400, "Your deposit is number 1,204 in the queue. Activation is expected around 5 February 2027."],
  [7, 1, "Your deposit is number 7 in the queue. Activation is expected in about 24 hours."],
  [7, null, "Your deposit is number 7 in the queue."],
  [null, 3, "Deposit processed. Activation is expected around 4 January."],
  [null, -1, "Deposit processed. Activation is expected in about 1 minute."],
  [null, null, "Deposit processed."],
])("a deposit at place %s that starts in %s days", (place, days, expected) => {
  const active_ms = days === null ? null : NOW_MS + days * DAY_MS;
  expect(queueProgress({ place, active_ms }, NOW_MS)).toBe(expected);
});

test("collected deposits are summed up with what is missing", () => {
  expect(fetchedSummary({ files: ["/a.json"], incomplete: 0, elsewhere: 0 })).toBe(
    "Your node has saved new deposits. Only pay through Hearth, which checks each deposit first.",
  );
  expect(fetchedSummary({ files: [], incomplete: 2, elsewhere: 1 })).toMatch(
    /^There are no new deposits\. 2 deposits need .* Call/,
  );
});

describe("the check of an operator's beacon node", () => {
  const checks: Record<ChainCheck, boolean> = {
    following: false,
    not_reported: false,
    unknown: true,
    no_execution: true,
    syncing: true,
    no_beacon_node: true,
    offline: true,
    incompatible: true,
  };
  const of = (chain: string) => seat(1, "Maya", { chain: chain as ChainCheck });

  test.each(Object.entries(checks))("%s prevents a deposit: %s", (chain, prevents) => {
    expect(preventsDeposit(of(chain))).toBe(prevents);
    const same = Object.keys(checks).filter((other) => chainWord(of(other)) === chainWord(of(chain)));
    expect(same, "each has its own text").toEqual([chain]);
  });

  test("says whom to ask if only that operator can fix it", () => {
    const maya = { ...of("no_execution"), me: false, backup: "missing" as const };
    expect(chainWord(maya)).toMatch(/Start the execution client\. Check with Maya\.$/);
    expect(chainWord({ ...maya, me: true })).toMatch(/Start the execution client\.$/);
    expect(backupWord(maya)).toMatch(/^has no tested backup\..* Check with Maya\.$/);
  });

  test("names what is not known", () => {
    const [cluster] = new World().view(NOW_MS).clusters;
    if (cluster === undefined) throw new Error("the fake has a cluster");
    const summary = (...chains: string[]) => chainSummary({ ...cluster, seats: chains.map(of) });
    expect(summary("following", "following")).toBe("All 2 nodes are synced");
    expect(summary("following", "not_reported")).toBe("Can't confirm that all nodes are synced");
    expect(summary("syncing", "not_reported")).toBe("1 node can't perform duties yet");
  });
});

describe("the search in the home network", () => {
  function search(onPart: (search: HomeSearch) => void = () => undefined): { search: HomeSearch; parts: number[] } {
    const parts: number[] = [];
    const backend = {
      call: (_command: string, { checked }: SearchHomeRequest) => {
        parts.push(checked);
        onPart(search);
        return Promise.resolve(searchHome(checked, true));
      },
    } as unknown as Backend;
    const search = new HomeSearch(backend);
    return { search, parts };
  }

  test("requests each part once", async () => {
    const { search: home, parts } = search();
    expect(parts, "it starts only on request").toEqual([]);
    await home.start();
    expect(parts).toEqual([0, 32, 64, 96, 128, 160, 192, 224]);
    expect([home.running, home.complete, home.found.length]).toEqual([false, true, 1]);
  });

  test("ends when it is canceled", async () => {
    const { search: home, parts } = search((running) => {
      if (parts.length === 2) running.cancel();
    });
    await home.start();
    expect(parts).toEqual([0, 32]);
    expect([home.running, home.complete]).toEqual([false, false]);
  });
});

test("the document has the same guides to a beacon node", () => {
  const text = readFileSync("../docs/install.md", "utf8");
  expect(GUIDES.filter(({ url }) => !text.includes(url))).toEqual([]);
});
