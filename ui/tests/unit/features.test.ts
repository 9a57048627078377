import { expect, test } from "vitest";

import { defaultCluster, has, hasPage } from "../../src/model/features";

test.each<[string, Parameters<typeof has>[0], boolean[]]>([
  ["a runner without features", { features: [] }, [true, false, false, false]],
  ["a committee that states exits", { features: ["exits"] }, [true, true, false, false]],
  ["a committee", { features: ["operator_key", "signing_history"] }, [true, false, true, true]],
])("%s has only the pages of its features", (_, cluster, expected) => {
  const pages = (["duties", "exit", "slashing"] as const).map((page) => hasPage(cluster, page));
  expect([...pages, has(cluster, "operator_key")]).toEqual(expected);
});

test("a cluster with own validators is the default, also after a committee", () => {
  const committee = { features: [] };
  const own = { features: ["own_validators" as const] };
  expect(defaultCluster([committee, own])).toBe(own);
  expect(defaultCluster([committee])).toBe(committee);
});
