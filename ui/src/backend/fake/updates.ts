import type { UiError, UpdateChoice, UpdatesView } from "$api";

import { START_MS } from "./clocks";
import { nodeText } from "./texts";

export const UP_TO_DATE: UpdatesView = {
  state: { kind: "current" },
  release: null,
  checking: false,
  checked_ms: START_MS - 2 * 3_600_000,
  signed_by: "RWTqSmxj4pxSCupKbGPinFIKvvVQexMuxfmVR3auvr57kkIe6mkURtIs",
  previews: false,
  problem: null,
  undone: null,
  operators: [
    { cluster: "Sunday Supper", number: 1, name: "Maya", program: "hearth 0.1.0", fits: "works" },
    { cluster: "Sunday Supper", number: 3, name: "Priya", program: "hearth 0.1.0", fits: "works" },
    { cluster: "Sunday Supper", number: 4, name: "Tomás", program: "charon v1.6.2", fits: "works" },
  ],
  turn: null,
};

export const RELEASE: UpdatesView = {
  ...UP_TO_DATE,
  state: { kind: "available" },
  release: {
    version: "0.2.0",
    notes: [
      "The node now detects automatically when your router reopens a port.",
      "The app shows how long a validator has to wait for its first duty.",
    ],
    security: false,
    has_next_fork: false,
    has_fork_after_next: false,
    installation: { kind: "by_itself" },
  },
  operators: UP_TO_DATE.operators.map((one) =>
    one.number === 4 ? { ...one, program: "charon v1.2.0", fits: "too_old" } : one,
  ),
};

/** The same after a package manager has installed it. */
export const INSTALLED: UpdatesView = {
  ...RELEASE,
  state: { kind: "installed", version: "0.2.0" },
  release: {
    version: "0.2.0",
    notes: [],
    security: false,
    has_next_fork: false,
    has_fork_after_next: false,
    installation: { kind: "command", command: "sudo apt install --only-upgrade hearth" },
  },
};

/** What a build without publisher keys knows about that release. */
export const UNSIGNED_RELEASE: UpdatesView = {
  ...UP_TO_DATE,
  state: { kind: "available" },
  signed_by: null,
  release: {
    version: "0.2.0",
    notes: [],
    security: false,
    has_next_fork: false,
    has_fork_after_next: false,
    installation: { kind: "by_hand" },
    page: "https://git.example/owner/name/releases/tag/v0.2.0",
  },
};

/** The error of a node whose API version differs from the app's. */
export function mismatch(code: "node_too_old" | "program_too_old"): UiError {
  const stem = code === "node_too_old" ? "error.nodeTooOld" : "error.programTooOld";
  const node = code === "node_too_old" ? "0.0.9 (API 1)" : "0.2.0 (API 3)";
  return {
    code,
    message: nodeText(`${stem}.message`),
    stake: nodeText("error.otherVersion.stake"),
    remedy: nodeText(`${stem}.remedy`),
    details: `the node runs Hearth ${node}, and this is Hearth 0.1.0 (API 2)`,
  };
}

/** State after a decision. The fake never restarts. */
export function decide(updates: UpdatesView, choice: UpdateChoice, nowMs: number): UpdatesView {
  switch (choice) {
    case "check":
      return { ...updates, checked_ms: nowMs };
    case "at_good_time":
      return { ...updates, state: { kind: "waiting", until_ms: nowMs + 9 * 60_000 } };
    case "now":
      return { ...updates, state: { kind: "restarting" } };
    case "cancel":
      return { ...updates, state: { kind: "available" } };
    case "skip":
      return { ...updates, state: { kind: "skipped" } };
  }
}
