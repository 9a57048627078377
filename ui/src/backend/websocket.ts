import { API_VERSION, PROTOCOL, type ClientMessage, type ServerMessage, type WalletResult } from "$api";

import { systemClock, type Clock } from "../lib/clock";
import type { Backend, CommandName, BackendEvent, ReplyTo, RequestOf } from "./backend";
import { Failure } from "./backend";
import { ownError } from "./errors";

/** The subset of `WebSocket` that the backend uses, so that tests can pass a mock. */
export type Socket = Pick<WebSocket, "send" | "close" | "onopen" | "onmessage" | "onclose">;

type PendingCall = { resolve(reply: unknown): void; reject(failure: Failure): void };

/**
 * As in the desktop app, calls have no timeout. Instead, a pending call probes the node at this interval, and fails if
 * no message at all has arrived since its previous probe.
 */
const PROBE_INTERVAL_MS = 15_000;
const FIRST_RETRY_MS = 250;
const MAX_RETRY_MS = 2_000;

function rejectAsAppOnly(): Promise<never> {
  return Promise.reject(new Failure(ownError("internal", "only the desktop app can do this")));
}

/**
 * The backend for a browser during development. It connects to a bridge, which relays each message of the node's local
 * socket as one WebSocket text frame.
 */
export class WebSocketBackend implements Backend {
  readonly app = null;
  #socket: Socket | null = null;
  /** Whether the node has answered our `hello`. */
  #ready = false;
  #onEvent: ((event: BackendEvent) => void) | null = null;
  #nextId = 1;
  #receivedCount = 0;
  /** The request id of the latest subscription. Events from earlier subscriptions are ignored. */
  #subscriptionId = 0;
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
      let countAtLastProbe: number | null = null;
      const stopProbing = this.clock.every(PROBE_INTERVAL_MS, () => {
        if (countAtLastProbe === this.#receivedCount) {
          this.#removePending(id)?.reject(new Failure(ownError("connection_lost", `no response to ${command}`)));
          return;
        }
        countAtLastProbe = this.#receivedCount;

        // The probe's reply only serves to increase `#receivedCount`.
        this.#send({ call: { id: this.#nextId++, command: "progress", request: {} } });
      });

      this.#pending.set(id, {
        resolve: (reply) => {
          stopProbing();
          resolve(reply as ReplyTo<C>);
        },
        reject: (failure) => {
          stopProbing();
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
    this.#subscriptionId = this.#nextId++;
    this.#send({ subscribe: { id: this.#subscriptionId } });
  }

  signInBrowser(): Promise<WalletResult> {
    return rejectAsAppOnly();
  }

  cancelSigning(): Promise<void> {
    return Promise.resolve();
  }

  saveTransaction(): Promise<string | null> {
    return rejectAsAppOnly();
  }

  saveText(): Promise<string | null> {
    return rejectAsAppOnly();
  }

  #connect(): void {
    const socket = this.open(this.url);
    this.#socket = socket;
    socket.onopen = () => {
      this.#send({ hello: { protocol: PROTOCOL, build: __APP_VERSION__, level: API_VERSION, role: "window" } });
    };
    socket.onmessage = ({ data }: MessageEvent<unknown>) => {
      this.#handleMessage(data);
    };
    socket.onclose = () => {
      this.#handleClose();
    };
  }

  #send(message: ClientMessage): void {
    this.#socket?.send(JSON.stringify(message));
  }

  #handleMessage(data: unknown): void {
    let message: ServerMessage;
    try {
      message = JSON.parse(String(data)) as ServerMessage;
    } catch {
      this.#socket?.close();
      return;
    }

    this.#receivedCount += 1;
    if ("hello" in message) {
      this.#ready = true;
      this.#retryMs = FIRST_RETRY_MS;
      this.#onEvent?.({ kind: "connected" });
      this.resync();
    } else if ("reply" in message) {
      this.#removePending(message.reply.id)?.resolve(message.reply.reply);
    } else if ("failed" in message) {
      const { id, error } = message.failed;
      if (id === null || id === this.#subscriptionId) this.#onEvent?.({ kind: "lost", error });
      else this.#removePending(id)?.reject(new Failure(error));
    } else if (message.event.id === this.#subscriptionId) {
      this.#onEvent?.({ kind: "event", event: message.event.event });
    }
  }

  #removePending(id: number): PendingCall | undefined {
    const call = this.#pending.get(id);
    this.#pending.delete(id);
    return call;
  }

  #handleClose(): void {
    const error = this.#ready ? ownError("connection_lost", null) : ownError("not_running", null);
    this.#ready = false;
    for (const call of this.#pending.values()) call.reject(new Failure(error));
    this.#pending.clear();
    this.#onEvent?.({ kind: "lost", error });

    if (this.#onEvent === null) return;
    // Keep retrying with backoff for as long as there's a subscriber, so that a restarted node is found automatically.
    this.#cancelRetry = this.clock.after(this.#retryMs, () => {
      this.#connect();
    });
    this.#retryMs = Math.min(this.#retryMs * 2, MAX_RETRY_MS);
  }
}
