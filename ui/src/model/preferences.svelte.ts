export const THEMES = ["system", "light", "dark"] as const;
export type Theme = (typeof THEMES)[number];
export const MOTIONS = ["system", "less"] as const;
export type Motion = (typeof MOTIONS)[number];

type Kept = { theme: Theme; motion: Motion; technical: boolean };

const KEY = "hearth.preferences";
const DEFAULTS: Kept = { theme: "system", motion: "system", technical: false };

/** Preferences for this window, in the browser's storage. */
export class Preferences {
  #kept = $state.raw<Kept>(DEFAULTS);

  constructor(readonly storage: Pick<Storage, "getItem" | "setItem">) {
    this.#kept = read(storage.getItem(KEY));
  }

  get theme(): Theme {
    return this.#kept.theme;
  }
  set theme(theme: Theme) {
    this.#keep({ theme });
  }

  get motion(): Motion {
    return this.#kept.motion;
  }
  set motion(motion: Motion) {
    this.#keep({ motion });
  }

  get technical(): boolean {
    return this.#kept.technical;
  }
  set technical(technical: boolean) {
    this.#keep({ technical });
  }

  #keep(change: Partial<Kept>): void {
    this.#kept = { ...this.#kept, ...change };
    this.storage.setItem(KEY, JSON.stringify(this.#kept));
  }
}

/** Parses stored preferences. Missing or invalid ones get their defaults. */
function read(text: string | null): Kept {
  let found: Record<string, unknown> = {};
  try {
    const parsed: unknown = JSON.parse(text ?? "{}");
    if (typeof parsed === "object" && parsed !== null) found = { ...parsed };
  } catch {
    // Invalid JSON: all preferences get their defaults.
  }
  const { theme, motion, technical } = found;
  return {
    theme: THEMES.find((known) => known === theme) ?? DEFAULTS.theme,
    motion: MOTIONS.find((known) => known === motion) ?? DEFAULTS.motion,
    technical: technical === true,
  };
}
