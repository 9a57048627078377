import type { PathChoice } from "../../backend/backend";
import { t } from "../../lib/messages";
import type { App } from "../../model/app.svelte";
import { generateWords, ownPassphraseProblem, typedWordsProblem } from "./passphrase";

/** The state of a form that makes a backup: the new passphrase, and where to save the file. */
export class BackupForm {
  source = $state<"generated" | "own">("generated");
  words = $state.raw(generateWords());
  /** The passphrase that the user chose, if `source` is "own". */
  own = $state("");
  /** The passphrase as the user typed it back. */
  repeated = $state("");
  /** Whether the user pasted the passphrase, which doesn't show that they've stored it. */
  wasPasted = $state(false);
  /**
   * The "Save as" field. It's hidden if the node runs on a server, because the app then only saves to a location that
   * was chosen in its file dialog.
   */
  path = $state("");

  constructor(
    readonly app: App,
    readonly fileName: (nowMs: number) => string,
  ) {}

  get passphrase(): string {
    return this.source === "generated" ? this.words.join(" ") : this.own;
  }

  get newFile(): PathChoice {
    return { what: "new_file", name: this.fileName(this.app.node.nowMs) };
  }

  /** What the user still has to do; `null` if the form is complete. */
  get missing(): string | null {
    const problem =
      this.source === "generated"
        ? typedWordsProblem(this.words, this.repeated)
        : ownPassphraseProblem(this.own, this.repeated);
    if (problem !== null) return problem;

    const hasFileDialog = this.app.backend.app !== null;
    return hasFileDialog || this.path.trim() !== "" ? null : t("backup.needsPath");
  }

  switchTo(source: "generated" | "own"): void {
    this.source = source;
    this.wasPasted = false;
    this.repeated = "";
  }

  /** Where to save the backup, from the field or else from the file dialog; `null` if the user canceled. */
  async destination(): Promise<string | null> {
    const { backend, server } = this.app;
    const typed = this.path.trim();
    if (typed !== "" && !server.isUsed) return typed;

    const chosen = (await backend.app?.choose(this.newFile)) ?? null;
    this.path = chosen ?? "";
    return chosen;
  }

  /** Drops the passphrase once the backup is done. */
  forgetPassphrase(): void {
    this.words = generateWords();
    this.own = "";
    this.repeated = "";
  }
}
