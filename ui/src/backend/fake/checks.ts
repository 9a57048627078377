import type { BeaconView, Check, FindBeaconsReply, Grade, KeepAwake, Measured, SearchHomeReply } from "$api";

/** Measurements of a fake computer. */
export type FakeComputer = { clockMs: number; memoryMib: number; sleepMinutes: number; batteryMinutes: number | null };

export const FINE: FakeComputer = { clockMs: 12, memoryMib: 4_210, sleepMinutes: 0, batteryMinutes: null };

/** Checks with the node's texts; see checks/ of hearth-status. */
export function checks(
  beacons: readonly BeaconView[],
  computer: FakeComputer,
  dialedIn: string[],
  awake: KeepAwake,
): Check[] {
  const { clockMs, memoryMib, sleepMinutes, batteryMinutes } = computer;
  const off = Math.abs(clockMs);
  return [
    row(
      { check: "clock", offset_ms: clockMs, source: "time_servers" },
      off <= 50 ? "good" : off <= 200 ? "amber" : "red",
      "Clock",
      `${off} ms ${clockMs < 0 ? "ahead" : "behind"}, according to time servers on the internet.`,
      "All operators perform a duty at the same time. With a wrong clock, this node may be too late, and the other operators may reject its messages.",
      "Turn on automatic time in the system settings.",
    ),
    ...(beacons.length === 0
      ? [none()]
      : beacons.map((one) =>
          beaconRow(
            one,
            beacons.some(({ state }) => state === "ready"),
          ),
        )),
    row(
      {
        check: "reachability",
        dialled_in: dialedIn,
        direct: dialedIn.length,
        relayed: 0,
        others: dialedIn.length,
        router: { state: "unknown" },
      },
      dialedIn.length > 0 ? "good" : "unknown",
      "Reachability",
      dialedIn.length > 0
        ? `Others reach this node directly: ${dialedIn.join(", ")} did.`
        : "This is checked when your node is in a cluster.",
      "Every duty needs messages between the operators. If others can open a connection to this node, the connection does not depend on one side or on a relay.",
      "Open the node's port in your router, or keep using the relay.",
    ),
    row(
      { check: "disk", free_mib: 88_000, full_in_days: null },
      "good",
      "Disk",
      "85.9 GiB free.",
      "Your node saves its signing history before it signs. With a full disk, it stops signing.",
      "Free up space on the disk that has the node's data folder.",
    ),
    row(
      { check: "memory", available_mib: memoryMib },
      memoryMib < 256 ? "amber" : "good",
      "Memory",
      memoryMib < 1_024 ? `${memoryMib} MiB available.` : `${(memoryMib / 1_024).toFixed(1)} GiB available.`,
      "A computer that runs out of memory becomes slow and may end programs such as this node.",
      "Close other programs, or give the computer more memory.",
    ),
    row(
      {
        check: "sleep",
        setting: sleepMinutes === 0 ? { kind: "never" } : { kind: "when_idle", minutes: sleepMinutes },
        slept: 0,
        awake,
      },
      sleepMinutes === 0 ? "good" : "amber",
      "Sleep",
      sleepMinutes === 0
        ? "It does not go to sleep by itself."
        : `It goes to sleep after ${sleepMinutes} minutes without use.`,
      "A sleeping computer performs no duties.",
      "Turn off sleep in the power settings of the system.",
    ),
    row(
      { check: "power", source: batteryMinutes === null ? "mains_only" : "battery", minutes_left: batteryMinutes },
      batteryMinutes === null ? "good" : batteryMinutes < 10 ? "red" : "amber",
      "Power",
      batteryMinutes === null
        ? "On mains power, without a battery."
        : `On battery, about ${batteryMinutes} minutes left.`,
      "If the power fails, this node is offline. The other operators continue if enough of them are online.",
      "Plug the computer in.",
    ),
  ];
}

const BEACON = "This node uses it to follow the chain and to submit signatures.";

function none(): Check {
  const measured: Measured = {
    check: "beacon_node",
    url: null,
    state: "unknown",
    latency_ms: null,
    head_delay_ms: null,
    replaced: false,
  };
  return row(measured, "red", "Beacon node", "No beacon node is set.", BEACON, "Choose a beacon node in the settings.");
}

function beaconRow({ url, state, latency_ms, head_delay_ms }: BeaconView, anyReady: boolean): Check {
  const replaced = anyReady && state !== "ready" && state !== "unknown";
  const grade = state === "ready" ? "good" : state === "unknown" ? "unknown" : replaced ? "amber" : "red";
  const says = state === "ready" ? `is synced, responds in ${latency_ms ?? 0} ms` : "does not respond";
  return row(
    { check: "beacon_node", url, state, latency_ms, head_delay_ms, replaced },
    grade,
    "Beacon node",
    `${url} ${says}.`,
    BEACON,
    "Start it, or check its address. Another beacon node can replace it until then.",
  );
}

function row(measured: Measured, grade: Grade, title: string, found: string, why: string, remedy: string): Check {
  return { measured, grade, title, found, why, remedy: grade === "amber" || grade === "red" ? remedy : null };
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
