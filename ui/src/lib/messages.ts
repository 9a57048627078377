import texts from "$messages";

/** Key of a text of the window. An unknown key does not compile. */
export type MessageKey = keyof typeof texts;

type Counted<Key> = Key extends `${infer Stem}.one` ? Stem : never;
/** Key of a text with a singular and a plural form. */
export type CountedKey = Counted<MessageKey>;

export type Words = Record<string, string | number>;

let everywhere: Words = { computer: texts["computer.local"] };

/** Sets the words for `{computer}` in all texts: the computer that runs the node. */
export function nameComputer(key: MessageKey): void {
  everywhere = { computer: texts[key] };
}

/** Text with its `{placeholders}` filled in. */
export function t(key: MessageKey, words: Words = {}): string {
  return texts[key].replace(/\{(\w+)\}/g, (placeholder, name: string) => {
    const word = words[name] ?? everywhere[name];
    return word === undefined ? placeholder : String(word);
  });
}

/** Whether a key from elsewhere is known. */
export function hasText(key: string): boolean {
  return Object.hasOwn(texts, key);
}

const plural = new Intl.PluralRules("en");

/** Singular or plural form for `n`, which also fills `{n}`. */
export function count(key: CountedKey, n: number, words: Words = {}): string {
  const form: MessageKey = plural.select(n) === "one" ? `${key}.one` : `${key}.other`;
  return t(form, { n, ...words });
}
