import type { Prompt } from "../../backend/server";

/** What an SSH prompt asks for, and who wrote it. Unless the author is `ssh` itself, the text can't be trusted. */
export type PromptTopic =
  | { kind: "host_key"; host: string; algorithm: string; fingerprint: string; author: "ssh" }
  | { kind: "passphrase" | "password" | "other"; author: "ssh" | "server" | "unknown" };

// Every pattern is anchored at the start of the prompt, because that's where OpenSSH 8.5 and later mark text that came
// from the server.
const NEW_HOST = /^The authenticity of host '(.+)' can't be established\.\n(\S+) key fingerprint is:? (SHA256:[\w+/]+)/;
const PASSPHRASE = /^Enter passphrase for key '.+':$/;
const PASSWORD = /^\S+@\S+'s password:$/;
const SERVER_PASSWORD = /^\(\S+@\S+\) Password:$/;

export function classifyPrompt({ kind, text, has_known_origin: hasKnownOrigin }: Prompt): PromptTopic {
  // `ssh` puts `(user@host)` before a text that the server has written.
  if (text.startsWith("(")) return { kind: SERVER_PASSWORD.test(text) ? "password" : "other", author: "server" };

  // A server gains nothing by faking this question, because the only answer that can be sent is "yes".
  const newHost = kind === "confirmation" ? NEW_HOST.exec(text) : null;
  if (newHost !== null) {
    const [, host = "", algorithm = "", fingerprint = ""] = newHost;
    return { kind: "host_key", host, algorithm, fingerprint, author: "ssh" };
  }

  if (!hasKnownOrigin) return { kind: "other", author: "unknown" };
  if (PASSPHRASE.test(text)) return { kind: "passphrase", author: "ssh" };
  return { kind: PASSWORD.test(text) ? "password" : "other", author: "ssh" };
}

/** A `[user@]host` that neither a shell nor `scp` can mistake for anything else. */
const PLAIN_LOGIN = /^(?:[\w.][\w.-]*@)?(?:[\w.][\w.-]*|\[[\da-f:.]+\])$/i;

/**
 * The `scp` command that copies a file to the home directory at `[user@]host[:port]`. A login that isn't plain is
 * replaced with a placeholder.
 */
export function copyCommand(file: string, destination: string): string {
  const [, typed = "", port] = /^(.*?)(?::(\d+))?$/.exec(destination.trim()) ?? [];
  const login = PLAIN_LOGIN.test(typed) ? typed : "USER@SERVER";
  return port === undefined ? `scp ${file} ${login}:` : `scp -P ${port} ${file} ${login}:`;
}
