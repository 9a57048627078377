import type { BeaconView, Check, FindBeaconsReply, KeepAwake, Measured, SearchHomeReply } from "$api";

import { resultOf } from "./rules";

/** Measurements of a fake computer. */
export type FakeComputer = { clockMs: number; memoryMib: number; sleepMinutes: number; batteryMinutes: number | null };

export const FINE: FakeComputer = { clockMs: 12, memoryMib: 4_210, sleepMinutes: 0, batteryMinutes: null };

/** Measurements with the node's grades and texts. */
export function checks(
  beacons: readonly BeaconView[],
  computer: FakeComputer,
  dialedIn: string[],
  awake: KeepAwake,
): Check[] {
  const { clockMs, memoryMib, sleepMinutes, batteryMinutes } = computer;
  const direct = dialedIn.length;
  const anyReady = beacons.some(({ state }) => state === "ready");
  const ofBeacon = ({ url, state, latency_ms, head_delay_ms }: BeaconView): Check => {
    const replaced = anyReady && state !== "ready" && state !== "unknown";
    return check({ check: "beacon_node", url: "$url", state, latency_ms, head_delay_ms, replaced }, url);
  };
  return [
    check({ check: "clock", offset_ms: clockMs, source: "time_servers" }),
    ...(beacons.length === 0 ? [check(NO_BEACON_NODE)] : beacons.map(ofBeacon)),
    check({
      check: "reachability",
      dialled_in: dialedIn,
      direct,
      relayed: 0,
      others: direct,
      router: { state: "unknown" },
    }),
    check({ check: "disk", free_mib: 88_000, full_in_days: null }),
    check({ check: "memory", available_mib: memoryMib }),
    check({
      check: "sleep",
      setting: sleepMinutes === 0 ? { kind: "never" } : { kind: "when_idle", minutes: sleepMinutes },
      slept: 0,
      awake,
    }),
    check({ check: "power", source: batteryMinutes === null ? "mains_only" : "battery", minutes_left: batteryMinutes }),
  ];
}

const NO_BEACON_NODE: Measured = {
  check: "beacon_node",
  url: null,
  state: "unknown",
  latency_ms: null,
  head_delay_ms: null,
  replaced: false,
};

function check(measured: Measured, url?: string): Check {
  return resultOf("check", measured, { url });
}

/** Result of a search for beacon nodes, on the usual ports or at given addresses. */
export function find(urls: readonly string[], present: boolean): FindBeaconsReply {
  const usual = ["http://127.0.0.1:5052", "http://127.0.0.1:5051", "http://127.0.0.1:9596"];
  const looked = urls.length > 0 ? [...urls] : usual;
  const answers = (url: string): boolean => (present && url === usual[0]) || url.includes("nas");
  return {
    looked_at: looked,
    found: looked
      .filter((url) => urls.length > 0 || answers(url))
      .map((url) =>
        answers(url)
          ? { url, state: "ready", version: "Lighthouse/v8.0.1", network: "hoodi", latency_ms: 14, error: null }
          : {
              url,
              state: "silent",
              version: null,
              network: null,
              latency_ms: null,
              error: `${url}: connection refused`,
            },
      ),
  };
}

const HOME_ADDRESSES = 253;
const PART = 32;

/** One part of a search in the home network. A network storage has a beacon node there. */
export function searchHome(checked: number, present: boolean): SearchHomeReply {
  const nas = {
    url: "http://192.168.1.20:5052",
    state: "ready",
    version: "Nimbus/v25.9.2",
    network: "hoodi",
    execution_client: "http://192.168.1.20:8545",
    latency_ms: 31,
    error: null,
  } as const;
  return {
    found: present && checked === 0 ? [nas] : [],
    checked: Math.min(checked + PART, HOME_ADDRESSES),
    total: HOME_ADDRESSES,
    networks: ["192.168.1.0/24"],
  };
}
