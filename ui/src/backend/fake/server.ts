import { PLACE, SETS_UP_SERVER } from "../../model/node-place.svelte";
import { serverStorage } from "../../model/storage";
import type { Download, Phase, Prompt, ServerLink, ServerOrder, ServerShell } from "../server";
import type { World } from "./world";

const TAILSCALE_BANNER =
  "# Tailscale SSH requires an additional check.\n# To authenticate, visit: https://login.tailscale.com/a/0123456789ab";
const PASSWORD = "secret";
const FINGERPRINT = "SHA256:xytIX0JIZS+TknNoOplcq/dUDq6ih0GEefghzeH8ug8";

/** The server that the fake app has connected to. Like the real app's choice, it outlasts the page. */
const SERVER_IN_USE = "fake.server";
/** The servers that the fake app has added, and the node on whose page it added the last one. */
const ADDED = "fake.added";
const ADDED_FROM = "fake.addedFrom";

const NEW_HOST: Prompt = {
  kind: "confirmation",
  has_known_origin: true,
  text: [
    "The authenticity of host 'cupboard (192.168.1.20)' can't be established.",
    `ED25519 key fingerprint is ${FINGERPRINT}.`,
    "This key is not known by any other names.",
    "Are you sure you want to continue connecting (yes/no/[fingerprint])?",
  ].join("\n"),
};
const ASKS_PASSWORD: Prompt = { kind: "secret", has_known_origin: true, text: "sam@cupboard's password:" };
const IMITATES_SSH: Prompt = {
  kind: "secret",
  has_known_origin: true,
  text: "(sam@cupboard) Enter passphrase for key '~/.ssh/id_ed25519':",
};
const NO_HEARTH: Phase = { kind: "failed", problem: { kind: "no_hearth", details: "" } };

/** Moment of a first connection at which a scenario begins. */
export type ConnectionStage = "host_key" | "password" | "server_prompt" | "install" | "service" | "ready";
const PROMPT_AT: Partial<Record<ConnectionStage, Prompt>> = {
  host_key: NEW_HOST,
  password: ASKS_PASSWORD,
  server_prompt: IMITATES_SSH,
};

/** Applies what the app remembers from earlier pages: the server in use, and where the node runs. */
export function restoreServer(world: World): void {
  // A node with a name is past the first questions.
  if (world.settings.nickname !== "" && sessionStorage.getItem(PLACE) === null) {
    sessionStorage.setItem(PLACE, JSON.stringify({ kind: "local" }));
  }

  const stage = world.connectionStage;
  if (stage !== null) localStorage.setItem("hearth.draft.server", JSON.stringify({ typed: "sam@cupboard" }));
  if (stage === "service" || stage === "ready") {
    sessionStorage.setItem(SERVER_IN_USE, "sam@cupboard");
    serverStorage(localStorage, "sam@cupboard").setItem(SETS_UP_SERVER, "true");
  }

  const name = sessionStorage.getItem(SERVER_IN_USE);
  if (name === null) return;
  world.server = name === "" ? null : name;
  // The service on a new server is off.
  const isNew = name !== "" && !world.savedServers.includes(name);
  if (isNew) world.connected = stage === "ready";
}

function addedServers(): string[] {
  return sessionStorage.getItem(ADDED)?.split(" ").filter(Boolean) ?? [];
}

/** The servers in the fake app's list. */
export function savedServers(world: World): string[] {
  return [...new Set([...world.savedServers, ...addedServers(), ...(world.server === null ? [] : [world.server])])];
}

/** Shows another node in a new page, at the route `to`. The name of the local node is empty. */
export function switchTo(server: string, to = "/"): void {
  sessionStorage.setItem(SERVER_IN_USE, server);
  void window.reopenHearth?.(`${location.pathname}${location.search}#${to}`, true);
}

type OnPhase = Parameters<ServerLink["follow"]>[0];

/** An unknown server that asks for a password, and has Hearth from the second login on. */
class FakeLogin {
  #destination = "";
  #prompt: Prompt | null = null;
  #promptId = 0;
  #isKnownHost = false;
  #hasHearth = false;

  constructor(
    readonly world: World,
    readonly onPhase: OnPhase,
  ) {}

  report(phase: Phase, serverMessage?: string): void {
    this.onPhase(phase, serverMessage, this.#destination);
  }

  ask(prompt: Prompt): void {
    this.#prompt = prompt;
    this.#promptId += 1;
    this.report({ kind: "asking", id: this.#promptId, prompt });
  }

  run(order: ServerOrder): void {
    if (order.action === "connect") this.#destination = order.destination;

    const prompt = this.world.connectionStage === null ? undefined : PROMPT_AT[this.world.connectionStage];
    if (order.action === "connect" && prompt !== undefined) this.ask(prompt);
    else if (order.action === "sign_out") this.report({ kind: "failed", problem: { kind: "signed_out", details: "" } });
    else if (order.action === "answer") this.#answer(order.answer);
    else if (this.#destination.endsWith(".ts.net")) this.report({ kind: "connecting" }, TAILSCALE_BANNER);
    else this.ask(this.#isKnownHost ? ASKS_PASSWORD : NEW_HOST);
  }

  #answer(answer: string): void {
    this.#isKnownHost = true;
    if (this.#prompt === NEW_HOST || answer !== PASSWORD) {
      this.ask(ASKS_PASSWORD);
    } else if (this.#hasHearth) {
      sessionStorage.setItem(ADDED, [...addedServers(), this.#destination].join(" "));
      sessionStorage.setItem(ADDED_FROM, this.world.server ?? "");
      switchTo(this.#destination);
    } else {
      this.#hasHearth = true;
      this.report(NO_HEARTH);
    }
  }
}

/** The app's side of a first sign-in. */
export function fakeNewServer(world: World): ServerLink {
  let report: OnPhase | null = null;
  const login = new FakeLogin(world, (...state) => report?.(...state));
  return {
    follow(onPhase) {
      report = onPhase;
      if (world.connectionStage === "install") onPhase(NO_HEARTH);
      return () => (report = null);
    },
    order(order) {
      login.run(order);
      return Promise.resolve();
    },
  };
}

/** The app's side of the shown server. One that has been in use for a while has a backup that waits. */
export function fakeServer(world: World): ServerShell {
  let waiting: Download[] = sessionStorage.getItem(SERVER_IN_USE) === null ? [{ kind: "backup", id: 7 }] : [];
  const take = (): Promise<string> => {
    waiting = [];
    return Promise.resolve("/home/sam/hearth.hearthbackup");
  };
  return {
    follow(onPhase) {
      if (world.server !== null) onPhase({ kind: "connected" });
      return () => undefined;
    },
    order({ action }) {
      if (action === "leave") {
        const others = addedServers().filter((name) => name !== world.server);
        sessionStorage.setItem(ADDED, others.join(" "));
        switchTo(sessionStorage.getItem(ADDED_FROM) ?? "");
      }
      return Promise.resolve();
    },
    zone: () => Promise.resolve(-210),
    saveCopy: () => Promise.resolve("/home/sam/copy.json"),
    unfinished: () => Promise.resolve(waiting),
    finish: take,
    discard: take,
  };
}
