import { untrack } from "svelte";

import type { App } from "./app.svelte";

type Fields = Record<string, string | null>;

/**
 * Keeps what is typed into a form until it is sent, also after leaving the page or closing the window. Call it while the component is
 * created. Returns a function that deletes the draft of a sent form.
 *
 * The browser's storage has the draft, so `read` must not return secrets.
 */
export function keepDraft<F extends Fields>(
  { storage }: App,
  form: string,
  read: () => F,
  write: (kept: F) => void,
): () => void {
  const key = `hearth.draft.${form}`;
  const empty = untrack(read);
  write(restored(storage.getItem(key), empty));
  $effect(() => {
    const typed = JSON.stringify(read());
    if (typed === JSON.stringify(empty)) storage.removeItem(key);
    else storage.setItem(key, typed);
  });
  return () => {
    storage.removeItem(key);
  };
}

/** Fields of a stored draft. Missing and invalid ones are as in the empty form. */
export function restored<F extends Fields>(text: string | null, empty: F): F {
  let found: unknown = null;
  try {
    found = JSON.parse(text ?? "null");
  } catch {
    // Invalid JSON: the form is empty.
  }
  const known = Object.entries(found ?? {}).filter(
    ([name, value]) => Object.hasOwn(empty, name) && typeof value === "string",
  );
  return { ...empty, ...Object.fromEntries(known) };
}
