// Looks up the UI's texts, which are stored by key in `ui/messages`. Texts that the CLI shows too are in the node's
// file, under keys that start with `common.`.

import appTexts from "$messages";

import type nodeTexts from "../../messages/en.node.json";

type CommonKey = Extract<keyof typeof nodeTexts, `common.${string}`>;

/** The key of a text. Using an unknown key is a compile error. */
export type MessageKey = keyof typeof appTexts | CommonKey;

/** Every text that the UI can show. */
export const texts = { ...__COMMON_TEXTS__, ...appTexts } as Record<MessageKey, string>;

type Counted<Key> = Key extends `${infer Stem}.one` ? Stem : never;
/** The key of a text that has singular and plural forms, without its `.one` or `.other` suffix. */
export type CountedKey = Counted<MessageKey>;

/** The values for a text's placeholders. */
export type Words = Record<string, string | number>;

/** Placeholder values that are available in every text. */
let globalWords: Words = { computer: texts["computer.local"] };

/** Sets what `{computer}` stands for in every text. It names the computer that runs the node, such as "your server". */
export function nameComputer(key: MessageKey): void {
  globalWords = { computer: texts[key] };
}

/** Text with its `{placeholders}` filled in. */
export function t(key: MessageKey, words: Words = {}): string {
  return texts[key].replace(/\{(\w+)\}/g, (placeholder, name: string) => {
    const word = words[name] ?? globalWords[name];
    return word === undefined ? placeholder : String(word);
  });
}

/** Checks whether a key that was built at runtime has a text. */
export function hasText(key: string): boolean {
  return Object.hasOwn(texts, key);
}

const plural = new Intl.PluralRules("en");

/** Singular or plural form for `n`, which also fills `{n}`. */
export function count(key: CountedKey, n: number, words: Words = {}): string {
  const form: MessageKey = plural.select(n) === "one" ? `${key}.one` : `${key}.other`;
  return t(form, { n, ...words });
}
