import { expect, test } from "vitest";

import app from "../../messages/en.json";
import node from "../../messages/en.node.json";

test.each(["stacks.ethDocker", "stacks.ethDockerElsewhere", "stacks.dappnode", "stacks.keepPrivate"] as const)(
  "the app and the command line give the same advice in %s",
  (key) => {
    expect(app[key]).toBe(node[key]);
  },
);
