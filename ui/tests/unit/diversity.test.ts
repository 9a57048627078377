import type { Dependency, KnownDependency } from "$api";
import { describe, expect, test } from "vitest";

import { FakeBackend } from "../../src/backend/fake/backend";
import { HeldClock, START_MS } from "../../src/backend/fake/clocks";
import { World } from "../../src/backend/fake/world";
import {
  canDescribe,
  clientsIn,
  operatorsToAsk,
  partOf,
  PARTS,
  partWord,
  questionFor,
  verdictOf,
} from "../../src/model/diversity";

const [cluster] = new World().view(START_MS).clusters;
if (cluster === undefined) throw new Error("the fake has a cluster");
const [maya, sam, , tomas] = cluster.seats;
if (maya === undefined || sam === undefined || tomas === undefined) throw new Error("the fake has four operators");

describe("the table of parts", () => {
  test("has a word of its own for each part", () => {
    expect(new Set(PARTS.map(partWord)).size).toBe(PARTS.length);
  });

  test("lets the owner type in only what no node measures or reports", () => {
    const fixed = (seat: typeof maya): string[] => PARTS.filter((on) => !canDescribe(seat, on));
    expect(fixed(tomas)).toEqual(["beacon_node", "connection", "node_program"]);
    expect(fixed(maya)).toEqual([
      "beacon_node",
      "consensus_client",
      "execution_client",
      "provider",
      "connection",
      "node_program",
      "country",
    ]);
    const known: KnownDependency[] = [
      { on: "provider", values: ["network 1"], source: "measured" },
      { on: "consensus_client", values: ["Nimbus", null], source: "reported" },
    ];
    expect(fixed({ ...maya, dependencies: known }), "neighbors in a network, and a gap").toEqual([
      "beacon_node",
      "connection",
      "node_program",
    ]);
  });

  test("marks operators who share a risk", () => {
    expect(partOf(cluster, maya, "consensus_client")).toEqual({ names: "Lighthouse", source: "reported", risk: true });
    expect(partOf(cluster, maya, "execution_client")).toEqual({ names: "Nethermind", source: "reported", risk: false });
    expect(partOf(cluster, tomas, "consensus_client")).toEqual({ names: null, source: null, risk: false });
  });

  test("names each of several beacon nodes once", () => {
    const values = ["Nimbus", null, "Nimbus"];
    const seat = { ...sam, dependencies: [{ on: "consensus_client", values, source: "measured" } as const] };
    expect(partOf(cluster, seat, "consensus_client").names).toBe("Nimbus, unknown");
  });

  test("calls only judged parts safe, a risk or unknown", () => {
    const diversity = { ...cluster.diversity, safe: ["provider"] satisfies Dependency[] };
    const verdicts = PARTS.map((on) => verdictOf({ ...cluster, diversity }, on));
    expect(verdicts).toEqual(["unknown", "risk", "unknown", "safe", "unknown", null, null, null, null]);
  });
});

test("only operators with an unknown client are asked", () => {
  expect(operatorsToAsk(cluster).map(({ nickname }) => nickname)).toEqual(["Tomás"]);
  expect(questionFor(cluster, tomas)).toContain("Tomás");
});

test("a drill offers each client of the cluster once", () => {
  expect(clientsIn(cluster)).toEqual(["Besu", "Geth", "Lighthouse", "Nethermind", "Nimbus"]);
});

test("a description changes the verdict, and an empty one removes it", async () => {
  const backend = new FakeBackend(new World(), new HeldClock());
  const described = { cluster: cluster.id, operator: tomas.number, on: "consensus_client" } as const;
  const worst = async (): Promise<string | undefined> => {
    const { verdict } = await backend.call("diversity", { cluster: cluster.id, what_if: null });
    return verdict.risks[0]?.effect;
  };
  await backend.call("describe_operator", { ...described, value: "Lighthouse" });
  expect(await worst()).toBe("wrong_chain");
  await backend.call("describe_operator", { ...described, value: "" });
  expect(await worst()).toBe("stops");
});
