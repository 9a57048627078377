// The node's own texts, for the sentences that the fake node builds.

import texts from "../../../messages/en.node.json";
import type { Words } from "../../lib/messages";

type Key = keyof typeof texts;
type Counted<K> = K extends `${infer Stem}.one` ? Stem : never;

export function nodeText(key: Key, words: Words = {}): string {
  return texts[key].replace(/\{(\w+)\}/g, (placeholder, name: string) => String(words[name] ?? placeholder));
}

export function nodeCount(key: Counted<Key>, n: number, words: Words = {}): string {
  return nodeText(n === 1 ? `${key}.one` : `${key}.other`, { n, ...words });
}
