import { spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { fileURLToPath } from "node:url";

export const program = process.env["HEARTH_PROGRAM"];
if (program === undefined) {
  if (process.env["HEARTH_COMPLETE"] === "1") throw new Error("HEARTH_PROGRAM does not name a built hearth");
  console.log("skipped: the window on real nodes needs a built hearth; name it in HEARTH_PROGRAM");
}

/** Environment that keeps `hearth` in a test's folder, away from the developer's home, keychain and node. */
export function isolatedEnvironment(folder: string): NodeJS.ProcessEnv {
  const inherited = Object.entries(process.env).filter(
    ([name]) => !/^(XDG_|CHARON_|HEARTH_(?!TEST_)|(WAYLAND_)?DISPLAY$)/.test(name),
  );
  return {
    ...Object.fromEntries(inherited),
    HOME: folder,
    XDG_STATE_HOME: `${folder}/state`,
    DBUS_SESSION_BUS_ADDRESS: `unix:path=${folder}/no-bus`,
  };
}

/** Real nodes of a test, with their bridges and their folder. */
export class Programs {
  /** Short, because the path of a socket has to fit. */
  readonly folder = mkdtempSync("/tmp/hw-");
  readonly #running: ChildProcess[] = [];

  /** Starts `hearth`, and waits until it prints a text. */
  hearth(words: readonly string[], prints: string): Promise<ChildProcess> {
    return this.#start(program ?? "", words, prints);
  }

  async bridge(folder: string, port: number): Promise<void> {
    await this.#start(
      process.execPath,
      [fileURLToPath(new URL("../../scripts/bridge.mjs", import.meta.url)), folder, String(port)],
      "connects to",
    );
  }

  async end(): Promise<void> {
    const alive = this.#running.filter((child) => child.exitCode === null && child.signalCode === null);
    await Promise.all(alive.map((child) => [once(child, "exit"), child.kill("SIGINT")][0]));
    rmSync(this.folder, { recursive: true, force: true });
  }

  #start(path: string, words: readonly string[], prints: string): Promise<ChildProcess> {
    const child = spawn(path, words, {
      stdio: "pipe",
      env: isolatedEnvironment(this.folder),
    });
    this.#running.push(child);
    return new Promise((resolve, reject) => {
      let output = "";
      const read = (bytes: Buffer): void => {
        output = (output + bytes.toString()).slice(-10_000);
        if (output.includes(prints)) resolve(child);
      };
      child.stdout.on("data", read);
      child.stderr.on("data", read);
      child.on("exit", () => {
        reject(new Error(`it ended: ${output}`));
      });
    });
  }
}
