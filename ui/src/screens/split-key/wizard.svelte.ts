import type { UiError } from "$api";

import { asUiError } from "../../backend/errors";
import type { Inspection, SplitKeyShell, SplitProgress, SplitResults, SplitStep } from "../../backend/split-key";
import type { Backend } from "../../backend/backend";
import type { Clock } from "../../lib/clock";

/** The owner's way through a split. It never holds the password. */
export class Wizard {
  /** The validators that the owner has chosen, or none for all. */
  validators = $state.raw<string[]>([]);
  inspection = $state.raw<Inspection | null>(null);
  /** Whether the owner has confirmed that no client has the keys, and the nodes were asked for their encryption keys. */
  hasStarted = $state(false);
  /** The words that the owner has compared. */
  code = $state.raw<string[] | null>(null);
  /** The offer's words, as this computer has computed them. The node could have offered other splits. */
  words = $state.raw<string[] | null>(null);
  hasSplit = $state(false);
  running = $state<SplitStep["kind"] | null>(null);
  progress = $state.raw<SplitProgress | null>(null);
  error = $state.raw<UiError | null>(null);

  constructor(
    readonly backend: Backend,
    readonly clock: Clock,
    readonly cluster: string,
  ) {}

  get #shell(): SplitKeyShell | undefined {
    return this.backend.app?.splitKey;
  }

  async choose(): Promise<void> {
    if ((await this.#attempt(() => this.#shell?.choose())) === true) await this.inspect();
  }

  async inspect(): Promise<void> {
    this.hasSplit = false;
    this.inspection = await this.#run({ kind: "inspect" });
  }

  async start(): Promise<void> {
    const request = { cluster: this.cluster, action: { kind: "start" } } as const;
    this.hasStarted = (await this.#attempt(() => this.backend.call("change_splits", request))) !== null;
  }

  async split(code: string[], password: string): Promise<void> {
    this.words = await this.#run({ kind: "split", code, password });
    this.hasSplit = this.words !== null;
  }

  async resume(): Promise<void> {
    this.words = await this.#run({ kind: "resume" });
  }

  async stop(): Promise<void> {
    await this.#attempt(() => this.#shell?.stop());
  }

  async cancel(): Promise<void> {
    await this.#run({ kind: "cancel" });
    if (this.error !== null) return;
    this.hasSplit = false;
    this.reset();
  }

  /** Goes back to the first step. */
  reset(): void {
    this.inspection = null;
    this.hasStarted = false;
    this.code = null;
  }

  async #run<S extends SplitStep>(step: S): Promise<SplitResults[S["kind"]] | null> {
    const shell = this.#shell;
    if (shell === undefined || this.running !== null) return null;

    this.running = step.kind;
    const stopPolling = this.clock.every(500, () => {
      shell.progress().then(
        (progress) => (this.progress = this.running === null ? null : progress),
        () => null,
      );
    });
    const result = await this.#attempt(() => shell.run(this.cluster, this.validators, step));

    stopPolling();
    this.running = null;
    this.progress = null;
    return result;
  }

  async #attempt<T>(work: () => Promise<T> | undefined): Promise<T | null> {
    this.error = null;
    try {
      return (await work()) ?? null;
    } catch (thrown) {
      this.error = asUiError(thrown);
      return null;
    }
  }
}

const wizards = new WeakMap<Backend, Record<string, Wizard>>();

/** Returns a cluster's wizard. Splitting takes minutes, so it outlives its page. */
export function wizardOf(backend: Backend, clock: Clock, cluster: string): Wizard {
  const known = wizards.get(backend) ?? {};
  wizards.set(backend, known);
  return (known[cluster] ??= new Wizard(backend, clock, cluster));
}
