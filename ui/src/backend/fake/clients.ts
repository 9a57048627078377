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

/** Release that is some days old; see release_texts.rs of hearth-clients. */
export function clientRelease(name: string, version: string, days: number): ClientRelease {
  const proof = UNSIGNED.includes(name)
    ? "The client team doesn't sign this release, so Hearth only verifies GitHub's checksum."
    : "Hearth verifies the client team's signature.";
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
    message: "Hearth can't make this change to the Ethereum clients.",
    stake: "Nothing was changed. The node is running as before.",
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
  if (wrong !== undefined) throw refused(`${wrong} isn't an executable file. Enter the full path to the binary.`);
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
        ? "You chose these clients."
        : "These are minority clients that suit the node's computer. If you have an invitation, take your seat first, because each seat gets a different pair.",
    folder: options.folder ?? FOLDER,
    needed_gib: needed,
    free_gib: free,
    download_mib: downloads ? 212 : 0,
    files: clients.flatMap(({ release }) => release?.files ?? []),
    hours: 3,
    notes: [
      ...(untried.length > 0
        ? [`Hearth hasn't been tested with ${names(untried)}. The options are based on each client's documentation.`]
        : []),
      "The other operators can see the versions of the clients that Hearth updates, so that you can update one at a time.",
    ],
    doubts: clientsOffer === "doubt" ? ["The clients need 17 GiB of memory, but the node's computer has 16 GiB."] : [],
    obstacles: [
      ...missing.map(
        ({ name }) => `Hearth can't fetch the list of ${name} releases: the server didn't respond in time.`,
      ),
      ...(free < needed
        ? [`The clients need ${needed} GiB, but only ${free} GiB is free. Choose a folder on a larger SSD.`]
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
    checkpoint: `Checking with other providers and operators that ${clients[1]?.name ?? ""} is on the correct chain.`,
    catching_up: `${pair} are syncing.`,
    ready: `${pair} are synced.`,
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
    if (world.clients !== null)
      throw refused("Hearth already manages clients for this node. To replace one, run: hearth clients switch");
    const { obstacles, doubts, network, folder } = suggest(world, order.options);
    const against = [...obstacles, ...(order.anyway ? [] : doubts)];
    if (against.length > 0) throw refused(against.join(" "));
    if (confirmed) Object.assign(runClients(world, "download", order.options.clients), { network, folder });
    return { effects: [], clients: world.clients };
  }
  if (world.clients === null)
    throw refused(
      "Hearth isn't managing any Ethereum clients for this node. To set them up, run: hearth clients install",
    );
  const [effect, apply] = planned(world, world.clients, order, files ?? []);
  if (confirmed) apply();
  const onClusters = world.clusters.map(
    ({ name }) => `${name} will keep running without this node. It needs 3 operators, and 3 others are online.`,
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
      return ["The clients stay stopped until you start them, even if the computer restarts.", to("stopped")];
    case "update": {
      const client = now.clients.find(({ update }) => update?.files.every((file) => order.now || files.includes(file)));
      const replacement = `${client?.name ?? ""} ${client?.update?.version ?? ""}`;
      const updates = order.now
        ? []
        : [`Maya is trying ${replacement} first. This node will update in about 20 hours.`];
      const facts = order.now ? { version: client?.update?.version ?? null } : { replacement };
      if (client === undefined && (!order.now || now.updates.length === 0)) return [null, () => null];
      const approved = client === undefined ? now : patchClient(now, client.layer, { ...facts, update: null });
      return [
        "After a test start, the clients restart on the new version without waiting for the other operators.",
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
        order.kind === "proceed"
          ? "If an option has been removed upstream, the client will either exit or ignore it."
          : null,
        () => (world.clients = { ...decided, updates: [], problems: [] }),
      ];
    }
    case "switch": {
      const name = order.client ?? "";
      const old = now.clients.find(({ alternatives }) => alternatives.includes(name));
      if (old === undefined) throw refused(`This version of ${name} is already running.`);
      const pair = now.clients.map((one) => (one === old ? name : one.name));
      if (old.remedy?.kind === "switch") {
        return [
          `${name} replaces ${old.name}. No data is lost.`,
          () => (runClients(world, "download", pair).problems = []),
        ];
      }
      return [
        `This deletes ${old.name}'s data once ${name} has started, or sooner if the disk is full. Syncing the new client takes hours or days.`,
        to("download", pair),
      ];
    }
    case "resync": {
      const name = now.clients.find(({ layer }) => layer === order.layer)?.name ?? "";
      return [`This deletes ${name}'s data. It then syncs from scratch, which takes hours or days.`, to("catching_up")];
    }
    case "remove":
      return [
        `This deletes the client binaries and the databases in ${now.folder}. Syncing again takes hours or days.`,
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
