import type { DisclosureChange, DisclosureLine, DisclosureReply, NodeFact, NodeCondition } from "$api";

import { START_MS } from "./clocks";
import type { FakeCluster } from "./world";

type Text = Pick<DisclosureLine, "fact" | "title" | "text">;

const CONDITION: readonly Text[] = [
  { fact: "program", title: "Version", text: "0.1.0, started 3 days ago" },
  { fact: "alerts", title: "Alerts", text: "none" },
  { fact: "checks", title: "Checks", text: "7 passed, 0 with warnings, 0 failed, 0 unknown" },
  { fact: "beacon_nodes", title: "Beacon nodes", text: "1 of 1 working" },
  { fact: "disk", title: "Disk", text: "not filling up" },
  { fact: "backup", title: "Backup", text: "12 days ago, tested 12 days ago" },
  { fact: "unseen", title: "Unreachable operators", text: "none" },
];

const FACTS: readonly Text[] = [
  { fact: "consensus_client", title: "Consensus client", text: "Lighthouse" },
  { fact: "execution_client", title: "Execution client", text: "Geth" },
  {
    fact: "beacon_fingerprints",
    title: "Beacon node fingerprints",
    text: "5d1c07e2 (shows who uses the same beacon node, and could be traced to its IP address)",
  },
  { fact: "signer", title: "Signs with", text: "Hearth" },
  { fact: "system", title: "Operating system", text: "Linux" },
  { fact: "provider", title: "Internet provider or hosting company", text: "" },
  { fact: "country", title: "Country", text: "" },
  { fact: "connection", title: "Internet connection", text: "" },
  { fact: "wake", title: "Offline contact and time zone", text: "" },
  { fact: "old_key_shares", title: "Old key shares", text: "" },
  { fact: "builders", title: "Builders", text: "none" },
  ...CONDITION,
];

/** Report of an operator whose node is well, except for these facts. */
export function condition(texts: Partial<Record<NodeFact, string>> = {}): NodeCondition {
  return {
    at_ms: START_MS - 60_000,
    facts: CONDITION.map((one) => ({ ...one, text: texts[one.fact] ?? one.text })),
    unseen: [],
    backup_tested: true,
  };
}

/** Facts that the other operators of a cluster see. */
export class FakeDisclosure {
  #lines: DisclosureLine[] = FACTS.map((one) => ({ ...one, told: false }));
  #abstains = false;

  constructor(readonly cluster: () => FakeCluster | undefined) {}

  show(): DisclosureReply {
    const away = [...(this.cluster()?.awaySinceMs.keys() ?? [])].join(", ");
    const lines = this.#lines.map((line) =>
      line.fact === "unseen" && away !== "" ? { ...line, text: `operator ${away}` } : line,
    );
    return { lines, abstains: this.#abstains };
  }

  change(changes: readonly DisclosureChange[], abstains = this.#abstains): DisclosureReply {
    this.#abstains = abstains;
    const cluster = this.cluster();
    if (cluster !== undefined) cluster.asksDisclosure = false;
    this.#lines = this.#lines.map((line) => {
      const change = changes.find(({ fact }) => fact === line.fact);
      return change === undefined ? line : { ...line, told: change.told, text: change.value ?? line.text };
    });
    return this.show();
  }
}
