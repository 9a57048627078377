import { untrack } from "svelte";

import type { UiError } from "$api";

import { t } from "../../lib/messages";
import type { App } from "../../model/app.svelte";
import { Query } from "../../model/query.svelte";

/** Whether a call has ended without a reply. The node still finishes a backup or a test that it has begun. */
export function isUnanswered({ code }: UiError): boolean {
  return code === "timed_out" || code === "connection_lost";
}

/**
 * Rewords a timeout or a lost connection as "no reply yet", for pages that find out the result even without a reply.
 */
export function explainLateness(error: UiError | null): UiError | null {
  if (error === null || !isUnanswered(error)) return error;
  return { ...error, message: t("backup.late"), remedy: t("backup.lateRemedy") };
}

/**
 * Saves a cluster's backup. If the connection drops before the node replies, the result is read from the node's list of
 * backups instead. Retrying wouldn't help, because it would only find that the file exists.
 */
export class NewBackup {
  readonly query: Query<"back_up">;
  /** The file that the latest request saved. `null` until it's known to exist. */
  path = $state<string | null>(null);
  #request: { cluster: string | null; path: string; atMs: number } | null = null;

  /** Must be called while a component initializes, because it creates an effect. */
  constructor(
    readonly app: App,
    onsaved: (path: string) => void,
  ) {
    this.query = new Query(app.backend, "back_up");
    $effect(() => {
      const saved = this.path === null ? this.#findSavedPath() : null;
      if (saved === null) return;
      this.path = saved;
      untrack(() => {
        onsaved(saved);
      });
    });
  }

  get error(): UiError | null {
    return this.path === null ? explainLateness(this.query.error) : null;
  }

  save(cluster: string | null, path: string, passphrase: string): void {
    this.#request = { cluster, path, atMs: this.app.clock.now() };
    this.path = null;
    void this.query.ask({ cluster, path, passphrase });
  }

  /** The path that the latest request saved, from its reply or from the list of backups. `null` if there's none yet. */
  #findSavedPath(): string | null {
    const { answer } = this.query;
    if (answer.kind === "done") return answer.reply.path;
    if (answer.kind !== "failed" || !isUnanswered(answer.error) || this.#request === null) return null;

    const { cluster, path, atMs } = this.#request;
    const keys = this.app.custody.keys[cluster ?? ""];
    if (keys === undefined || (keys.backed_up_ms ?? 0) < atMs) return null;

    // The newest backup comes last, with `~` expanded to the home directory.
    const newest = keys.backups.at(-1);
    return newest?.endsWith(path.replace(/^~/, "")) === true ? newest : null;
  }
}
