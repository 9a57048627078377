import { svelteTesting } from "@testing-library/svelte/vite";
import { defineConfig, mergeConfig } from "vitest/config";

import base from "./vite.config.ts";

export default mergeConfig(
  base,
  defineConfig({
    plugins: [svelteTesting()],
    // Tests run the models on the fake node.
    define: { __FAKE__: "true", __DEV_WS__: "true" },
    test: {
      environment: "happy-dom",
      // Preparing each file takes longer than its tests, so all share one process. They change nothing global.
      isolate: false,
      maxWorkers: 1,
      include: ["src/**/*.test.ts", "tests/unit/**/*.test.ts"],
      setupFiles: ["tests/unit/setup.ts"],
      // Long, for a busy machine. Only a failing test waits so long.
      testTimeout: 120_000,
    },
  }),
);
