// The owner's steps of splitting validators' new keys for Izar. The app has the `hearth` binary take them on this
// computer, so the node never gets a keystore or its password.

/** The keystores that were found in the chosen folder. */
export type Inspection = {
  keystores: { validator: string; index: string; path: string }[];
  /** The indices of validators that are left out, because their keystore isn't there. */
  missing: string[];
  /** A sentence about each validator client whose keys Hearth can't see. */
  unclear: string[];
};

export type SplitProgress = { stage: "splitting" | "uploading" | "checking"; validator: string; percent: number };

export type SplitStep =
  | { kind: "inspect" }
  /** `code` has the words that the owner has compared. */
  | { kind: "split"; code: string[]; password: string }
  /** Finishes an interrupted upload, if there is one. */
  | { kind: "resume" }
  /** Withdraws the offer, and deletes unfinished splits. */
  | { kind: "cancel" };

/** `split` and `resume` return the words of the last offer that was made on this computer. */
export type SplitResults = { inspect: Inspection; split: string[]; resume: string[] | null; cancel: null };

export interface SplitKeyShell {
  /** Opens a dialog for the folder with the keystores, and returns whether one was chosen. */
  choose(): Promise<boolean>;
  /** Takes a step for these validators, or for all if the list is empty. Returns `null` if it was stopped. */
  run<S extends SplitStep>(cluster: string, validators: string[], step: S): Promise<SplitResults[S["kind"]] | null>;
  progress(): Promise<SplitProgress | null>;
  stop(): Promise<void>;
}
