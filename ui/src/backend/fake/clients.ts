import type {
  ChangeClientsReply,
  ChangeClientsRequest,
  ClientLayer,
  ClientRelease,
  ClientsOffer,
  ClientsOrder,
  ClientsStage,
  ClientsView,
  ClientsOptions,
  ClientView,
} from "$api";

import { names } from "../../lib/format";
import { CLIENTS_STEPS } from "../../model/clients";
import { Failure } from "../backend";
import { START_MS } from "./clocks";
import { beacon, HOODI, type World } from "./world";

const FOLDER = "/home/sam/.local/share/hearth-clients";
const BEACON_NODE = "http://127.0.0.1:5152";
const LAYERS = ["execution", "consensus"] as const;
/** Clients by job, the suggested one first. */
const KNOWN: Record<ClientLayer, [string, ...string[]]> = {
  execution: ["Geth", "Besu", "Nethermind", "Reth"],
  consensus: ["Prysm", "Lighthouse", "Nimbus", "Teku"],
};
const RUNTIMES: Record<string, string> = { Besu: "Java", Teku: "Java" };
const TRIED = ["Geth", "Reth", "Prysm"];
const VERSIONS: Record<string, string> = { Geth: "1.17.9", Prysm: "7.2.1", Reth: "2.7.0" };

const UNSIGNED = ["Besu", "Nimbus", "Teku"];

/** Release that is some days old; see supply.rs of hearth-clients. */
export function clientRelease(name: string, version: string, days: number): ClientRelease {
  const proof = UNSIGNED.includes(name)
    ? "Its maker does not sign it, so Hearth checks only GitHub's checksum."
    : "Hearth checks its maker's signature.";
  return {
    version,
    published_ms: START_MS - days * 86_400_000,
    notes: `https://releases.example/${name}/${version}`,
    description: `Released ${days} days ago. ${proof}`,
    files: [`${name}-${version}`],
  };
}

/** Changes some facts of one client. */
export function patchClient(view: ClientsView, layer: ClientLayer, facts: Partial<ClientView>): ClientsView {
  return { ...view, clients: view.clients.map((one) => (one.layer === layer ? { ...one, ...facts } : one)) };
}

function refused(remedy: string): Failure {
  return new Failure({
    code: "value_refused",
    message: "Nothing was changed.",
    stake: "The node continues as before.",
    remedy,
    details: null,
  });
}

function described(
  layer: ClientLayer,
  wanted: readonly string[],
): { name: string; layer: ClientLayer; version: string; alternatives: string[] } {
  const name = KNOWN[layer].find((one) => wanted.includes(one)) ?? KNOWN[layer][0];
  return {
    name,
    layer,
    version: VERSIONS[name] ?? "26.7.0",
    alternatives: KNOWN[layer].filter((other) => other !== name),
  };
}

/** Offer with the node's texts; see offer.rs of hearth-clients. A folder with "usb" in its path is too small. */
export function suggest({ clientsOffer }: World, options: ClientsOptions): ClientsOffer {
  const wrong = options.programs.find((path) => !path.startsWith("/"));
  if (wrong !== undefined) throw refused(`${wrong} is no program file. Give its whole path.`);
  const downloads = clientsOffer !== "programs";
  const clients = LAYERS.map((layer) => described(layer, options.clients)).map((client) => ({
    ...client,
    version: downloads ? client.version : null,
    release: downloads ? clientRelease(client.name, client.version, client.layer === "execution" ? 12 : 5) : null,
    license: "GPL-3.0",
    terms: client.name === "Prysm" ? "https://github.com/OffchainLabs/prysm/blob/develop/TERMS_OF_SERVICE.md" : null,
    runtime: RUNTIMES[client.name] ?? null,
    needs_program: !downloads && !options.programs.some((path) => path.includes(client.name.toLowerCase())),
  }));
  const missing = clients.filter((client) => client.needs_program);
  const untried = clients.map(({ name }) => name).filter((name) => !TRIED.includes(name));
  const network = options.network ?? "hoodi";
  const [needed, free] = [network === "mainnet" ? 1_190 : 240, options.folder?.includes("usb") === true ? 58 : 1_730];
  return {
    network,
    networks: ["hoodi", "mainnet"],
    clients,
    reason:
      options.clients.length === 2
        ? "You have chosen them."
        : "They fit the node's computer, and few nodes run them. If you have an invitation, take your seat first: each seat gets another pair.",
    folder: options.folder ?? FOLDER,
    needed_gib: needed,
    free_gib: free,
    download_mib: downloads ? 212 : 0,
    files: clients.flatMap(({ release }) => release?.files ?? []),
    hours: 3,
    notes: [
      ...(untried.length > 0
        ? [`Hearth's tests have never run ${names(untried)}. The options follow the makers' manuals.`]
        : []),
      "The other operators learn the versions of the clients that Hearth updates, so that you update in turn.",
    ],
    doubts: clientsOffer === "doubt" ? ["The clients need 17 GiB of memory, and the node's computer has 16 GiB."] : [],
    obstacles: [
      ...missing.map(
        ({ name }) => `The server with the releases of ${name} does not answer. Check your internet connection.`,
      ),
      ...(free < needed
        ? [`The clients need ${needed} GiB, and ${free} GiB are free. Choose a folder on a larger SSD.`]
        : []),
    ],
  };
}

/** Puts the clients into a stage, and installs them if there are none. The node uses them once their checkpoint is confirmed. */
export function runClients(
  world: World,
  stage: ClientsStage,
  wanted = world.clients?.clients.map(({ name }) => name) ?? [],
): ClientsView {
  const running = stage === "checkpoint" || stage === "catching_up" || stage === "ready";
  const clients = LAYERS.map((layer, index) => ({
    ...described(layer, wanted),
    failed_version: null,
    update: null,
    replacement: null,
    remedy: null,
    added_options: [],
    dropped_options: [],
    running,
    peers: running ? 34 + 37 * index : null,
  }));
  const pair = names(clients.map(({ name }) => name));
  const sentences = {
    download: `Downloading ${pair}.`,
    checkpoint: `Hearth asks other providers whether ${clients[1]?.name ?? ""} has the real chain.`,
    catching_up: `${pair} catch up with the chain.`,
    ready: `${pair} follow the chain.`,
    stopped: `${pair} are stopped.`,
    removing: `Removing ${pair}.`,
  };
  const state =
    stage === "ready" ? "ready" : stage === "catching_up" ? "syncing" : stage === "stopped" ? "silent" : null;
  world.beacons = world.beacons.filter(({ url }) => url !== BEACON_NODE);
  if (state !== null) world.beacons.push({ ...beacon(BEACON_NODE, "Prysm/v7.1.8", 3), state });
  world.settings = { ...world.settings, beacon_nodes: world.beacons.map(({ url }) => url) };
  if (stage === "ready") world.network ??= HOODI;
  return (world.clients = {
    network: "hoodi",
    folder: FOLDER,
    beacon_node: BEACON_NODE,
    free_gib: 1_512,
    full_in_days: null,
    confined: true,
    updates: [],
    problems: [],
    ...world.clients,
    stage,
    sentence: sentences[stage],
    percent: stage === "download" ? 35 : stage === "catching_up" ? 62 : null,
    left_ms: stage === "catching_up" ? 2 * 3_600_000 : null,
    clients,
  });
}

/** Ends the current step, or the removal. */
export function advanceClients(world: World): void {
  const stage = world.clients?.stage;
  const next = CLIENTS_STEPS.find((_, index) => index > 0 && CLIENTS_STEPS[index - 1] === stage);
  if (next !== undefined) runClients(world, next);
  if (stage === "removing") world.clients = null;
}

export function changeClients(world: World, { order, confirmed, files }: ChangeClientsRequest): ChangeClientsReply {
  if (order.kind === "install") {
    if (world.clients !== null) throw refused("Hearth runs clients for this node already.");
    const { obstacles, doubts, network, folder } = suggest(world, order.options);
    const against = [...obstacles, ...(order.anyway ? [] : doubts)];
    if (against.length > 0) throw refused(against.join(" "));
    if (confirmed) Object.assign(runClients(world, "download", order.options.clients), { network, folder });
    return { effects: [], clients: world.clients };
  }
  if (world.clients === null) throw refused("Hearth runs no Ethereum clients for this node.");
  const [effect, apply] = planned(world, world.clients, order, files ?? []);
  if (confirmed) apply();
  const onClusters = world.clusters.map(
    ({ name }) => `${name} continues without this node: 3 other operators are online, 3 are needed.`,
  );
  return { effects: effect === null ? [] : [effect, ...onClusters], clients: world.clients };
}

/** Effect of an order, and the function that applies it. */
function planned(
  world: World,
  now: ClientsView,
  order: Exclude<ClientsOrder, { kind: "install" }>,
  files: string[],
): [string | null, () => unknown] {
  const to = (stage: ClientsStage, wanted?: string[]) => () => runClients(world, stage, wanted);
  switch (order.kind) {
    case "start":
      return [null, to("catching_up")];
    case "stop":
      return ["The clients stay stopped until you start them, also after a restart of the computer.", to("stopped")];
    case "update": {
      const client = now.clients.find(({ update }) => update?.files.every((file) => order.now || files.includes(file)));
      const replacement = `${client?.name ?? ""} ${client?.update?.version ?? ""}`;
      const updates = order.now ? [] : [`Maya tries ${replacement} first. This node follows in about 20 hours.`];
      const facts = order.now ? { version: client?.update?.version ?? null } : { replacement };
      if (client === undefined && (!order.now || now.updates.length === 0)) return [null, () => null];
      const approved = client === undefined ? now : patchClient(now, client.layer, { ...facts, update: null });
      return [
        "After a test start, the clients restart with the new version, whatever the other operators do.",
        () => (world.clients = { ...approved, updates }),
      ];
    }
    case "options": {
      const facts = { added_options: order.add.map((one) => one.replace(/=.*/, "")), dropped_options: order.drop };
      return [
        "After a test start, the client restarts with these options.",
        () => (world.clients = patchClient(now, order.layer, facts)),
      ];
    }
    case "proceed":
    case "cancel": {
      const decided = patchClient(now, order.layer, { remedy: null, replacement: null });
      return [
        order.kind === "proceed" ? "If its maker has removed an option, the client exits or ignores it." : null,
        () => (world.clients = { ...decided, updates: [], problems: [] }),
      ];
    }
    case "switch": {
      const name = order.client ?? "";
      const old = now.clients.find(({ alternatives }) => alternatives.includes(name));
      if (old === undefined) throw refused(`This version of ${name} runs already.`);
      const pair = now.clients.map((one) => (one === old ? name : one.name));
      if (old.remedy?.kind === "switch") {
        return [
          `${name} takes the place of ${old.name}. No data is lost.`,
          () => (runClients(world, "download", pair).problems = []),
        ];
      }
      return [
        `Once ${name} has started, or if the disk is full, this deletes the data of ${old.name}. The new sync takes hours or days.`,
        to("download", pair),
      ];
    }
    case "resync": {
      const name = now.clients.find(({ layer }) => layer === order.layer)?.name ?? "";
      return [
        `This deletes the data of ${name}. It then syncs from the start, which takes hours or days.`,
        to("catching_up"),
      ];
    }
    case "remove":
      return [
        `This deletes the programs, and the databases in ${now.folder}. A new sync takes hours or days.`,
        to("removing"),
      ];
  }
}

/** Lines of a client. One looks like markup. */
export function clientLog(layer: ClientLayer): string[] {
  const line = (index: number): string =>
    `INFO [09-12|14:02:${String(index).padStart(2, "0")}] Imported new chain segment layer=${layer} number=${1_204_300 + index}`;
  return [
    ...Array.from({ length: 40 }, (_, index) => line(index)),
    "WARN [09-12|14:02:41] Dropping peer name=<b>unknown</b>",
  ];
}
