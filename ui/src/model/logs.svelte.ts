import { MAX_LOG_LINES, type LogExplanation, type LogLine, type LogsReply, type LogsRequest, type UiError } from "$api";

import type { Backend } from "../backend/backend";
import { asUiError } from "../backend/errors";
import type { Clock } from "../lib/clock";

/** How often to poll for new lines. Each poll causes at most one redraw. */
export const POLL_MS = 500;
/** While the node is stopped, only every tenth poll is sent, because each one starts a process to read the log file. */
const POLLS_PER_FILE_READ = 10;
/** The maximum number of lines that the UI keeps. */
export const MAX_LINES = 20_000;

export type LogFilter = Pick<LogsRequest, "level" | "component" | "slot" | "text">;

/** Lines of the node's log that match a filter. */
export class LogModel {
  /** Oldest first. */
  lines = $state.raw<readonly LogLine[]>([]);
  components = $state.raw<readonly string[]>([]);
  /** The explanations of log events that have arrived so far, without duplicates. */
  explanations = $state.raw<readonly LogExplanation[]>([]);
  /** Whether there are older lines that match. */
  more = $state(false);
  /** Whether the lines come from the log file, because the node does not run. */
  stopped = $state(false);
  loaded = $state(false);
  paused = $state(false);
  error = $state.raw<UiError | null>(null);
  #filter: LogFilter = { level: "trace", component: null, slot: null, text: "" };
  /** The number of the log's latest line as of the last reply, whether or not that line matched the filter. */
  #lastLineNumber = 0;
  /** Increases with every call of `show`. Replies to requests from before that are ignored. */
  #generation = 0;
  #isPolling = false;
  #pollsWhileStopped = 0;

  constructor(
    readonly backend: Backend,
    readonly clock: Clock,
  ) {}

  /** Shows the latest lines that match. */
  async show(filter: LogFilter): Promise<void> {
    this.#filter = filter;
    const generation = ++this.#generation;
    await this.#fetchRange(generation, {}, (reply) => {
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

  /** Loads the page of lines before the oldest one that's shown. */
  async addOlder(): Promise<void> {
    const first = this.lines[0];
    await this.#fetchRange(this.#generation, { before: first?.number ?? null }, (reply) => {
      // The list has changed since the request. After a double click, the first reply has already added these lines.
      if (this.lines[0] !== first) return;
      this.lines = [...reply.lines, ...this.lines];
      this.more = reply.more && this.lines.length < MAX_LINES;
    });
  }

  async #addNewer(): Promise<void> {
    if (this.#isPolling) return;
    if (this.stopped && this.#pollsWhileStopped++ % POLLS_PER_FILE_READ !== 0) return;

    this.#isPolling = true;
    const wasStopped = this.stopped;
    const last = this.#lastLineNumber;
    await this.#fetchRange(this.#generation, { after: last }, (reply) => {
      // Start over if the node has restarted, or if we've switched between the node and its log file. Both change the
      // line numbers.
      if (this.stopped !== wasStopped || reply.last < last) {
        void this.show(this.#filter);
      } else if (reply.more) {
        // There are more new lines than fit in one reply. Show only the latest, and let the user load the rest.
        this.lines = reply.lines;
        this.more = true;
      } else if (reply.lines.length > 0) {
        const all = [...this.lines, ...reply.lines];
        this.more ||= all.length > MAX_LINES;
        this.lines = all.slice(-MAX_LINES);
      }
    });
    this.#isPolling = false;
  }

  /** Requests a range of lines, and passes the reply to `onreply` unless `show` has been called again since. */
  async #fetchRange(
    generation: number,
    range: Partial<LogsRequest>,
    onreply: (reply: LogsReply) => void,
  ): Promise<void> {
    try {
      const reply = await this.#request({ ...this.#filter, before: null, after: null, limit: MAX_LOG_LINES, ...range });
      if (generation !== this.#generation) return;
      this.error = null;
      onreply(reply);
      // A page of older lines must not advance the position from which we poll.
      if (range.before === undefined) this.#lastLineNumber = reply.last;
      if (reply.components.length > 0) this.components = reply.components;
      this.#addExplanations(reply);
    } catch (thrown) {
      if (generation === this.#generation) this.error = asUiError(thrown);
    }
  }

  /** Stores any explanations that are new. */
  #addExplanations({ explanations }: LogsReply): void {
    const found = explanations.filter(({ event }) => !this.explanations.some((known) => known.event === event));
    if (found.length > 0) this.explanations = [...this.explanations, ...found];
  }

  /** Asks the node for lines. If it isn't running, asks the desktop app to read the log file instead. */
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
