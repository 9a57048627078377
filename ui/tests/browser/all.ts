// Vitest starts a process for each file. With a single one, all tests share their browsers.
// The flow that runs alone is first. The longest one follows, so that the others run while it waits for its nodes.
import.meta.glob(["./real.flow.ts", "./walk.flow.ts"], { eager: true });
import.meta.glob(["./*.flow.ts", "!./real.flow.ts", "!./walk.flow.ts"], { eager: true });
