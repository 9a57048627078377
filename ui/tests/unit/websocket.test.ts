import { describe, expect, test } from "vitest";

import { API_VERSION } from "$api";

import type { BackendEvent } from "../../src/backend/backend";
import { HeldClock, START_MS } from "../../src/backend/fake/clocks";
import { World } from "../../src/backend/fake/world";
import { WebSocketBackend, type Socket } from "../../src/backend/websocket";

/** Socket whose node side the test controls. */
class FakeSocket {
  readonly sent: unknown[] = [];
  readonly socket: Socket = {
    send: (text: unknown) => this.sent.push(JSON.parse(String(text))),
    close: () => {
      this.end();
    },
    onopen: null,
    onmessage: null,
    onclose: null,
  };

  receive(message: unknown): void {
    (this.socket.onmessage as unknown as (event: { data: string }) => void)({ data: JSON.stringify(message) });
  }

  open(): void {
    (this.socket.onopen as unknown as () => void)();
    this.receive({ hello: { protocol: 1, build: "0.1.0", role: "node" } });
  }

  end(): void {
    (this.socket.onclose as unknown as () => void)();
  }
}

function connected(): { clock: HeldClock; sockets: FakeSocket[]; events: BackendEvent[]; backend: WebSocketBackend } {
  const [clock, sockets, events] = [new HeldClock(), [] as FakeSocket[], [] as BackendEvent[]];
  const open = (): Socket => {
    const socket = new FakeSocket();
    sockets.push(socket);
    return socket.socket;
  };
  const backend = new WebSocketBackend("ws://test", open, clock);
  backend.follow((one) => events.push(one));
  sockets[0]?.open();
  return { clock, sockets, events, backend };
}

describe("a connection", () => {
  test("forwards only events of its latest subscription", () => {
    const { sockets, events, backend } = connected();
    expect(sockets[0]?.sent).toEqual([
      { hello: { protocol: 1, build: expect.any(String) as string, level: API_VERSION, role: "window" } },
      { subscribe: { id: 1 } },
    ]);
    backend.resync();
    const snapshot = new World().view(START_MS);
    sockets[0]?.receive({ event: { id: 1, event: { snapshot } } });
    sockets[0]?.receive({ event: { id: 2, event: { snapshot } } });
    expect(events.filter(({ kind }) => kind === "event")).toHaveLength(1);
  });

  test("matches each reply to its call in any order", async () => {
    const { sockets, backend } = connected();
    const [first, second] = [backend.call("stop", { confirmed: false }), backend.call("alerts", { past: 0 })];
    sockets[0]?.receive({ reply: { id: 3, reply: "of alerts" } });
    sockets[0]?.receive({ reply: { id: 2, reply: "of stop" } });
    await expect(Promise.all([first, second])).resolves.toEqual(["of stop", "of alerts"]);
  });

  test("fails pending calls when it ends, and reconnects forever", async () => {
    const { clock, sockets, events, backend } = connected();
    const waiting = backend.call("alerts", { past: 0 });
    sockets[0]?.end();
    await expect(waiting).rejects.toMatchObject({ error: { code: "connection_lost" } });
    expect(events.at(-1)?.kind).toBe("lost");
    for (let again = 1; again < 20; again += 1) {
      clock.advance(2_000);
      expect(sockets).toHaveLength(again + 1);
      sockets.at(-1)?.end();
    }
  });

  test("waits for a call for as long as the node responds", async () => {
    const { clock, sockets, backend } = connected();
    const slow = backend.call("deposit", { cluster: null });
    for (let probe = 3; probe < 40; probe += 1) {
      clock.advance(15_000);
      sockets[0]?.receive({ reply: { id: probe, reply: { percent: null } } });
    }
    sockets[0]?.receive({ reply: { id: 2, reply: "of deposit" } });
    await expect(slow).resolves.toBe("of deposit");
  });

  test("fails a call after 30 seconds of silence", async () => {
    const { clock, backend } = connected();
    const call = backend.call("alerts", { past: 0 });
    clock.advance(30_000);
    await expect(call).rejects.toMatchObject({ error: { code: "connection_lost" } });
  });

  test("closes after an invalid message", () => {
    const { sockets, events } = connected();
    (sockets[0]?.socket.onmessage as unknown as (event: { data: string }) => void)({ data: "{" });
    expect(events.at(-1)?.kind).toBe("lost");
  });
});
