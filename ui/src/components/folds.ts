import { getContext, setContext } from "svelte";

/** List in which cards are folded. `linked`: titles of those that the address leads to. */
export type FoldList = { readonly linked: readonly string[] };

const KEY = Symbol("folds");

export function provideFoldList(list: FoldList): void {
  setContext(KEY, list);
}

export function useFoldList(): FoldList | undefined {
  return getContext(KEY);
}
