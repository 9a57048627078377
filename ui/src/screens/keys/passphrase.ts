import { t } from "../../lib/messages";

const SHORTEST = 12;

/** Problem of a new passphrase and its repetition; `null` if there is none. */
export function passphraseProblem(passphrase: string, again: string): string | null {
  if ([...passphrase].length < SHORTEST) return t("backup.needsWords");
  return passphrase === again ? null : t("backup.needsSame");
}
