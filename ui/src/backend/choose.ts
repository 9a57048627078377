import { systemClock, type Clock } from "../lib/clock";
import type { Backend } from "./backend";
import { nodeClock, TauriBackend } from "./tauri";

/** Selects the backend and the clock for the place where the window runs. */
export async function chooseBackend(): Promise<{ backend: Backend; clock: Clock } | null> {
  const asked = new URLSearchParams(location.search);
  if (__FAKE__) {
    const scenario = asked.get("fake");
    if (scenario !== null) {
      const { startFake } = await import("./fake/start");
      return startFake(scenario, asked.get("clock") === "held");
    }
  }
  if (__DEV_WS__) {
    const url = asked.get("ws");
    if (url !== null) {
      const { WebSocketBackend } = await import("./websocket");
      return { backend: new WebSocketBackend(url), clock: systemClock };
    }
  }
  if ("__TAURI_INTERNALS__" in window) {
    return { backend: new TauriBackend(), clock: nodeClock };
  }
  return null;
}
