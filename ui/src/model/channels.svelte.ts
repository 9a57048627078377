// Notification channels are the services that deliver alerts: ntfy, Telegram, email or a webhook.

import type {
  ChannelsReply,
  ChannelTarget,
  ChannelView,
  HeartbeatView,
  QuietHours,
  Severity,
  NotificationSettings,
  UiError,
} from "$api";

import type { Backend } from "../backend/backend";
import { asUiError } from "../backend/errors";

export const NTFY_SERVER = "https://ntfy.sh";

/** Generates an ntfy topic with 80 random bits, using characters that are easy to type on a phone. */
export function randomTopic(): string {
  const ALPHABET = "abcdefghijkmnpqrstuvwxyz23456789";
  const group = (): string =>
    Array.from(crypto.getRandomValues(new Uint8Array(4)), (byte) => ALPHABET.charAt(byte % ALPHABET.length)).join("");
  return Array.from({ length: 4 }, group).join("-");
}

/** Action on the notification channels. */
export type ChannelAction = "load" | "add" | "change" | "remove" | "test" | "settings";

/** A screen's copy of the node's notification channels and settings. Each method returns whether it succeeded. */
export class ChannelsModel {
  channels = $state.raw<ChannelView[] | null>(null);
  /** Settings for alerts. */
  settings = $state.raw<NotificationSettings | null>(null);
  /** The node's regular calls to a monitoring service, or `null` if they're off. */
  heartbeat = $state.raw<HeartbeatView | null>(null);
  error = $state.raw<UiError | null>(null);
  /** The action that's in progress. */
  doing = $state<ChannelAction | null>(null);
  /** Last successful action. */
  done = $state<ChannelAction | null>(null);

  constructor(readonly backend: Backend) {}

  load(): Promise<boolean> {
    return this.#run("load", () => this.backend.call("channels", {}));
  }

  /** Adds a channel, and sends it a test message. `least` is the lowest severity that the channel receives. */
  async add(target: ChannelTarget, least: Severity): Promise<boolean> {
    const added = await this.#run("add", () => this.backend.call("set_channel", { id: null, target, least }));
    const id = this.channels?.at(-1)?.id;
    if (added && id !== undefined) await this.test(id);
    return added;
  }

  change(id: number, least: Severity): Promise<boolean> {
    return this.#run("change", () => this.backend.call("set_channel", { id, target: null, least }));
  }

  remove(id: number): Promise<boolean> {
    return this.#run("remove", () => this.backend.call("remove_channel", { id }));
  }

  test(id: number): Promise<boolean> {
    return this.#run("test", () => this.backend.call("test_channel", { id }));
  }

  setQuiet(hours: QuietHours | null): Promise<boolean> {
    return this.#run("settings", () => this.backend.call("set_quiet_hours", { hours }));
  }

  setDigest(on: boolean): Promise<boolean> {
    return this.#run("settings", () => this.backend.call("set_digest", { on }));
  }

  /** Sets the URL that the heartbeat calls, or turns the heartbeat off for `null`. */
  setHeartbeat(url: string | null): Promise<boolean> {
    return this.#run("settings", () => this.backend.call("set_heartbeat", { url }));
  }

  unmute(kind: string): Promise<boolean> {
    return this.#run("settings", () => this.backend.call("mute_kind", { kind, muted: false }));
  }

  async #run(doing: ChannelAction, work: () => Promise<ChannelsReply>): Promise<boolean> {
    this.doing = doing;
    this.done = null;
    this.error = null;
    try {
      const reply = await work();
      this.channels = reply.channels;
      this.settings = reply.telling;
      this.heartbeat = reply.heartbeat;
      this.done = doing;
      return true;
    } catch (thrown) {
      this.error = asUiError(thrown);
      // Reload the channels, because their list also shows the failed delivery.
      if (doing === "test")
        this.channels = (await this.backend.call("channels", {}).catch(() => null))?.channels ?? this.channels;
      return false;
    } finally {
      this.doing = null;
    }
  }
}
