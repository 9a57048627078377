import type { LogExplanation, LogLevel, LogLine, LogsReply, LogsRequest, UiError } from "$api";

import type { Backend } from "../backend/backend";
import { asUiError } from "../backend/errors";
import type { Clock } from "../lib/clock";

/** Time between two requests for new lines. Each causes one drawing at most. */
export const POLL_MS = 500;
/** While the node does not run, only each tenth request is sent. It starts a program that reads the log file. */
const STOPPED_TURN = 10;
/** Lines in one reply. */
const PAGE = 1_000;
/** Most lines in the window. */
export const MAX_LINES = 20_000;

export type LogFilter = Pick<LogsRequest, "level" | "component" | "slot" | "text">;

/** Levels from the most severe one on. */
export const LEVELS: readonly LogLevel[] = ["error", "warn", "info", "debug", "trace"];

/** Lines of the node's log that match a filter. */
export class LogModel {
  /** Oldest first. */
  lines = $state.raw<readonly LogLine[]>([]);
  components = $state.raw<readonly string[]>([]);
  /** Explanations of events, each once. */
  explanations = $state.raw<readonly LogExplanation[]>([]);
  /** Whether there are older lines that match. */
  more = $state(false);
  /** Whether the lines come from the log file, because the node does not run. */
  stopped = $state(false);
  loaded = $state(false);
  paused = $state(false);
  error = $state.raw<UiError | null>(null);
  #filter: LogFilter = { level: "trace", component: null, slot: null, text: "" };
  /** Number of the latest line that the node has sent or left out. */
  #last = 0;
  /** Number of the latest list. Replies for earlier ones are ignored. */
  #list = 0;
  #asking = false;
  #turn = 0;

  constructor(
    readonly backend: Backend,
    readonly clock: Clock,
  ) {}

  /** Shows the latest lines that match. */
  async show(filter: LogFilter): Promise<void> {
    this.#filter = filter;
    const list = ++this.#list;
    await this.#ask(list, {}, (reply) => {
      this.lines = reply.lines;
      this.more = reply.more;
      this.loaded = true;
    });
  }

  /** Adds new lines until the returned function is called. */
  follow(): () => void {
    return this.clock.every(POLL_MS, () => {
      if (!this.paused && this.loaded) void this.#addNewer();
    });
  }

  async addOlder(): Promise<void> {
    const first = this.lines[0];
    await this.#ask(this.#list, { before: first?.number ?? null }, (reply) => {
      // After a second click, the reply to the first one has added these lines.
      if (this.lines[0] !== first) return;
      this.lines = [...reply.lines, ...this.lines];
      this.more = reply.more && this.lines.length < MAX_LINES;
    });
  }

  async #addNewer(): Promise<void> {
    if (this.#asking || (this.stopped && this.#turn++ % STOPPED_TURN !== 0)) return;
    this.#asking = true;
    const [stopped, last] = [this.stopped, this.#last];
    await this.#ask(this.#list, { after: last }, (reply) => {
      // After a restart, and in the file, lines have other numbers.
      if (this.stopped !== stopped || reply.last < last) {
        void this.show(this.#filter);
      } else if (reply.more) {
        // There were too many at once. The latest are shown, and the others can be requested.
        this.lines = reply.lines;
        this.more = true;
      } else if (reply.lines.length > 0) {
        const all = [...this.lines, ...reply.lines];
        this.more ||= all.length > MAX_LINES;
        this.lines = all.slice(-MAX_LINES);
      }
    });
    this.#asking = false;
  }

  async #ask(list: number, range: Partial<LogsRequest>, onreply: (reply: LogsReply) => void): Promise<void> {
    try {
      const reply = await this.#request({ ...this.#filter, before: null, after: null, limit: PAGE, ...range });
      if (list !== this.#list) return;
      this.error = null;
      onreply(reply);
      if (range.before === undefined) this.#last = reply.last;
      if (reply.components.length > 0) this.components = reply.components;
      this.#learn(reply);
    } catch (thrown) {
      if (list === this.#list) this.error = asUiError(thrown);
    }
  }

  /** Stores new explanations. Nodes of earlier versions send none. */
  #learn({ explanations = [] }: Partial<Pick<LogsReply, "explanations">>): void {
    const found = explanations.filter(({ event }) => !this.explanations.some((known) => known.event === event));
    if (found.length > 0) this.explanations = [...this.explanations, ...found];
  }

  async #request(request: LogsRequest): Promise<LogsReply> {
    try {
      const reply = await this.backend.call("logs", request);
      this.stopped = false;
      return reply;
    } catch (thrown) {
      if (asUiError(thrown).code !== "not_running" || this.backend.app === null) throw thrown;
      const reply = await this.backend.app.stoppedLog(request);
      this.stopped = true;
      return reply;
    }
  }
}
