// The command line checks new passphrases with the same limits, in strength.rs next to them.
import strength from "../../../../crates/core/files/src/passphrase/strength.json";
// 2,048 words from the EFF's long dice list (Electronic Frontier Foundation, CC BY 3.0 US). None is on the BIP-39
// list, so a passphrase can't be mistaken for a wallet's recovery phrase.
import wordList from "../../../../crates/obol/obol/src/cluster/words.txt?raw";
import { t } from "../../lib/messages";

export const WORDS: readonly string[] = wordsOf(wordList);

/** With 11 bits per word, a generated passphrase has 77 bits. */
const WORD_COUNT = 7;

/** Runs of characters that every password cracker tries first, forward and backward. */
const COMMON_RUNS = strength.common_runs.flatMap((run) => [run, [...run].reverse().join("")]);

/** Random words for a new passphrase. */
export function generateWords(): string[] {
  // The list's length divides 2^16, so the remainder favors no word.
  const numbers = crypto.getRandomValues(new Uint16Array(WORD_COUNT));
  return Array.from(numbers).flatMap((number) => WORDS[number % WORDS.length] ?? []);
}

/** What is wrong with the typed copy of generated words; `null` if it matches. */
export function typedWordsProblem(words: readonly string[], typed: string): string | null {
  const typedWords = wordsOf(typed);
  if (typedWords.length === 0) return t("backup.needsTyping");

  const isInLastWord = !/\s$/.test(typed);
  for (const [index, word] of words.entries()) {
    const typedWord = typedWords[index];
    if (typedWord === word) continue;

    const isUnfinished = isInLastWord && index === typedWords.length - 1 && word.startsWith(typedWord ?? "");
    if (typedWord === undefined || isUnfinished) return t("backup.wordsSoFar", { typed: index, all: words.length });
    return t("backup.wrongWord", { number: index + 1 });
  }

  return typedWords.length > words.length ? t("backup.extraWords", { all: words.length }) : null;
}

/** What is wrong with a new passphrase that the user chose; `null` if nothing is. Existing ones are never checked. */
export function ownPassphraseProblem(passphrase: string, again: string): string | null {
  const normalized = wordsOf(passphrase).join(" ");
  if ([...normalized].length < strength.min_characters) return t("backup.needsWords");
  if (countUnpredictable(normalized) < strength.min_unpredictable_characters) return t("backup.tooWeak");
  if (again === "") return t("backup.needsRepeat");
  return passphrase === again ? null : t("backup.needsSame");
}

/**
 * Counts the characters that neither repeat earlier ones nor continue a common run. This is a rough measure, which only
 * catches the weakest passphrases.
 */
function countUnpredictable(passphrase: string): number {
  const characters = [...passphrase.toLowerCase()];

  const unpredictable = characters.filter((character, index) => {
    if (character === characters[index - 1]) return false;
    if (index < 2) return true;

    const lastThree = characters.slice(index - 2, index + 1).join("");
    const before = characters.slice(0, index).join("");
    return !before.includes(lastThree) && !COMMON_RUNS.some((run) => run.includes(lastThree));
  });
  return unpredictable.length;
}

function wordsOf(text: string): string[] {
  return text.split(/\s+/).filter((word) => word !== "");
}
