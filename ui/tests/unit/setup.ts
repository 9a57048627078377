import { afterEach, expect } from "vitest";

import { missingCases } from "../../src/backend/fake/rules";

afterEach(() => {
  const missing = [...missingCases];
  missingCases.clear();
  expect(missing, "cases that the fake node lacks").toEqual([]);
});
