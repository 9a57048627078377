import { expect, test } from "vitest";

import texts from "../../messages/en.json";
import nodeTexts from "../../messages/en.node.json";
import { draftSharedRisk, risksOf, type Risk, type RiskFacts } from "../../src/screens/forming/risks";

const FOUR = { operators: 4, threshold: 3 };
const THREE = { operators: 3, threshold: 2 };

test.each<[RiskFacts, Risk["topic"], string]>([
  [THREE, "slashing", "a single dishonest one can get the validator slashed. Four is safer."],
  [THREE, "downtime", "Any 2 operators can stop"],
  [FOUR, "slashing", "Any 2 operators who collude can get the validator slashed."],
  [FOUR, "downtime", "Any 2 operators can stop"],
  [FOUR, "key", "Any 3 operators together can rebuild the full key, then steal the first deposit"],
  [{ operators: 7, threshold: 5 }, "slashing", "Any 3 operators who collude"],
  [{ operators: 7, threshold: 5 }, "downtime", "Any 3 operators can stop"],
  [{ operators: 4, threshold: 2 }, "slashing", "One dishonest operator can get the validator slashed."],
  [{ operators: 4, threshold: 2 }, "downtime", "Any 2 operators can stop"],
  [{ operators: 4, threshold: 2, own: 4, thresholdWarning: "Two groups." }, "slashing", "Two groups."],
  [{ operators: 4, threshold: 4 }, "downtime", "Any one operator can stop"],
  [{ ...FOUR, seats: ["friend", "me", "professional", "professional"] }, "slashing", "2 professional operators who"],
  [{ ...FOUR, seats: ["me", "professional", "professional", "professional"] }, "key", "without any of you"],
  [{ ...FOUR, splitBy: "organizer" }, "split", "never pay for a deposit"],
  [{ ...FOUR, splitBy: "user" }, "split", "the validator will be slashed"],
  [{ ...FOUR, own: 4 }, "key", "Whoever controls 3 of the 4 computers, their SSH keys or their backups has the whole"],
  [{ ...FOUR, own: 2 }, "key", "Whoever controls 3 of the 4 computers"],
  [{ ...FOUR, own: 4 }, "slashing", "Any 2 broken or hacked computers"],
  [{ ...FOUR, own: 2 }, "slashing", "broken, hacked or run dishonestly"],
  [{ ...FOUR, own: 2 }, "downtime", "if 2 computers are offline"],
  [{ operators: 7, threshold: 5, own: 2 }, "downtime", "Any 3 operators can stop"],
  [
    { ...THREE, own: 3 },
    "slashing",
    "broken or hacked one can be enough to get the validator slashed. We recommend four.",
  ],
])("%j has the %s risk “%s”", (facts, topic, sentence) => {
  expect(risksOf(facts).find((risk) => risk.topic === topic)?.text).toContain(sentence);
});

test.each<[RiskFacts, string]>([
  [FOUR, "slashing key downtime izar"],
  [{ ...FOUR, splitBy: "user" }, "split! slashing key downtime izar"],
  [{ ...THREE, splitBy: "user", thresholdWarning: "One is enough." }, "split! slashing! key downtime izar"],
  [{ ...FOUR, sharedRisk: "All the money." }, "shared! slashing key downtime izar"],
  [{ ...FOUR, isChange: true }, "slashing key downtime"],
])("%j lists each risk once, and marks the unusual ones: %s", (facts, topics) => {
  expect(risksOf(facts).map(({ topic, standsOut }) => topic + (standsOut ? "!" : ""))).toEqual(topics.split(" "));
});

test("a split doesn't warn about a first deposit", () => {
  for (const own of [1, 4])
    expect(JSON.stringify(risksOf({ ...FOUR, own, splitBy: "user" }))).not.toContain("first deposit");
});

test("the app describes risks in the node's words", () => {
  for (const form of ["one", "other", "professionals.one", "professionals.other"] as const)
    expect(texts[`risk.slashing.${form}`]).toBe(nodeTexts[`seatPlan.slashing.${form}`]);
  for (const form of ["one", "other"] as const)
    expect(texts[`risk.shared.${form}`]).toBe(nodeTexts[`shared.risk.${form}`]);
  expect(draftSharedRisk(4)).toMatch(/^Any 3 of these 4 wallets .* If 2 wallets are lost/);
});
