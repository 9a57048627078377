import { LEVEL, PROTOCOL, type ClientMessage, type ServerMessage, type WalletResult } from "$api";

import { systemClock, type Clock } from "../lib/clock";
import type { Backend, CommandName, BackendEvent, ReplyTo, RequestOf } from "./backend";
import { Failure } from "./backend";
import { ownError } from "./errors";

/** Part of a socket that the backend uses. Tests provide their own. */
export type Socket = Pick<WebSocket, "send" | "close" | "onopen" | "onmessage" | "onclose">;

type PendingCall = { resolve(reply: unknown): void; reject(failure: Failure): void };

/** As in the app, a call has no time limit. After each of these waits, it asks whether the node still runs. */
const PROBE_MS = 15_000;
const FIRST_RETRY_MS = 250;
const LONGEST_RETRY_MS = 2_000;

function needsApp(): Promise<never> {
  return Promise.reject(new Failure(ownError("internal", "only the desktop app can do this")));
}

/** Backend for a browser during development: one message of the local socket per text frame. */
export class WebSocketBackend implements Backend {
  readonly app = null;
  #socket: Socket | null = null;
  #ready = false;
  #onEvent: ((event: BackendEvent) => void) | null = null;
  #nextId = 1;
  #received = 0;
  #subscription = 0;
  #retryMs = FIRST_RETRY_MS;
  #cancelRetry: (() => void) | null = null;
  readonly #pending = new Map<number, PendingCall>();

  constructor(
    readonly url: string,
    readonly open: (url: string) => Socket = (url) => new WebSocket(url),
    readonly clock: Clock = systemClock,
  ) {}

  call<C extends CommandName>(command: C, request: RequestOf<C>): Promise<ReplyTo<C>> {
    if (!this.#ready) return Promise.reject(new Failure(ownError("not_running", null)));
    const id = this.#nextId++;
    return new Promise((resolve, reject) => {
      let probedAt: number | null = null;
      const cancel = this.clock.every(PROBE_MS, () => {
        if (probedAt === this.#received) {
          this.#take(id)?.reject(new Failure(ownError("connection_lost", `no response to ${command}`)));
          return;
        }
        probedAt = this.#received;
        this.#send({ call: { id: this.#nextId++, command: "progress", request: {} } });
      });
      this.#pending.set(id, {
        resolve: (reply) => {
          cancel();
          resolve(reply as ReplyTo<C>);
        },
        reject: (failure) => {
          cancel();
          reject(failure);
        },
      });
      this.#send({ call: { id, command, request } });
    });
  }

  follow(onEvent: (event: BackendEvent) => void): () => void {
    this.#onEvent = onEvent;
    this.#connect();
    return () => {
      this.#onEvent = null;
      this.#cancelRetry?.();
      this.#socket?.close();
    };
  }

  resync(): void {
    if (!this.#ready) return;
    this.#subscription = this.#nextId++;
    this.#send({ subscribe: { id: this.#subscription } });
  }

  signInBrowser(): Promise<WalletResult> {
    return needsApp();
  }

  cancelSigning(): Promise<void> {
    return Promise.resolve();
  }

  saveTransaction(): Promise<string | null> {
    return needsApp();
  }

  saveText(): Promise<string | null> {
    return needsApp();
  }

  #connect(): void {
    const socket = this.open(this.url);
    this.#socket = socket;
    socket.onopen = () => {
      this.#send({ hello: { protocol: PROTOCOL, build: __APP_VERSION__, level: LEVEL, role: "window" } });
    };
    socket.onmessage = ({ data }: MessageEvent<unknown>) => {
      this.#read(data);
    };
    socket.onclose = () => {
      this.#closed();
    };
  }

  #send(message: ClientMessage): void {
    this.#socket?.send(JSON.stringify(message));
  }

  #read(data: unknown): void {
    let message: ServerMessage;
    try {
      message = JSON.parse(String(data)) as ServerMessage;
    } catch {
      this.#socket?.close();
      return;
    }
    this.#received += 1;
    if ("hello" in message) {
      this.#ready = true;
      this.#retryMs = FIRST_RETRY_MS;
      this.#onEvent?.({ kind: "connected" });
      this.resync();
    } else if ("reply" in message) {
      this.#take(message.reply.id)?.resolve(message.reply.reply);
    } else if ("failed" in message) {
      const { id, error } = message.failed;
      if (id === null) this.#onEvent?.({ kind: "lost", error });
      else this.#take(id)?.reject(new Failure(error));
    } else if (message.event.id === this.#subscription) {
      this.#onEvent?.({ kind: "event", event: message.event.event });
    }
  }

  #take(id: number): PendingCall | undefined {
    const call = this.#pending.get(id);
    this.#pending.delete(id);
    return call;
  }

  #closed(): void {
    const error = this.#ready ? ownError("connection_lost", null) : ownError("not_running", null);
    this.#ready = false;
    for (const call of this.#pending.values()) call.reject(new Failure(error));
    this.#pending.clear();
    this.#onEvent?.({ kind: "lost", error });
    if (this.#onEvent === null) return;
    // Retries never end: a restarted node is found without a click.
    this.#cancelRetry = this.clock.after(this.#retryMs, () => {
      this.#connect();
    });
    this.#retryMs = Math.min(this.#retryMs * 2, LONGEST_RETRY_MS);
  }
}
