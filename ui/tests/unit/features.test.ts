import { expect, test } from "vitest";

import { defaultCluster, has, hasPage } from "../../src/model/features";

test.each<[string, Parameters<typeof has>[0], boolean[]]>([
  ["a runner without features", { features: [], is_committee: false }, [true, false, false, false]],
  ["a committee that states exits", { features: ["exits"], is_committee: true }, [true, true, false, false]],
  ["a committee of an earlier node", { features: null, is_committee: true }, [true, false, true, true]],
  ["a cluster of the first version", {}, [true, true, true, false]],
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
