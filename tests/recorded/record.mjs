// Records the data directories and backups of a built `hearth`. README.md has the command.
//
//     node record.mjs PROGRAM FOLDER RECORD
//
// Both folders are new. FOLDER receives the operators of the demos, and RECORD the files to keep. All sockets are on
// this computer.
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { createHash, generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { connect } from "node:net";
import { machine } from "node:os";
import { dirname, join, resolve } from "node:path";
import { createInterface } from "node:readline";

const [program, folder, record] = process.argv.slice(2).map((path) => resolve(path));
if (record === undefined || existsSync(folder) || existsSync(record)) {
  console.error("node record.mjs PROGRAM FOLDER RECORD (two new folders)");
  process.exit(2);
}
/** Sealed files open only with the id of the computer that has sealed them. */
const machineId = "1".repeat(32);
if (readFileSync("/etc/machine-id", "utf8").trim() !== machineId) {
  console.error(`/etc/machine-id must be ${machineId}`);
  process.exit(2);
}
const slotMs = 6000;
const slotsPerEpoch = 2;
/** Epochs that the node signs for before it is asked anything. */
const epochs = 2;
const words = "amber bridge candle meadow";
const address = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed";
const someone = "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359";
const environment = { ...process.env, HEARTH_STATE_DIR: join(folder, "state") };

const hearth = (...args) => execFileSync(program, args, { env: environment, encoding: "utf8", stdio: ["ignore", "pipe", "pipe"] });
const write = (name, lines) => writeFileSync(join(record, name), lines.join("\n") + "\n");
const sha256 = (bytes) => createHash("sha256").update(bytes).digest("hex");
const isStored = (path) => !/hearth\.log|\/run(\/|$)/.test(path);
const pause = (ms) => new Promise((done) => setTimeout(done, ms));

/** A connection to a node: calls with their replies. */
class Connection {
  #socket;
  #bytes = Buffer.alloc(0);
  #waiting = new Map();
  #last = 0;

  constructor(path, hello) {
    this.#socket = connect(path);
    this.#socket.on("data", (bytes) => {
      this.#bytes = Buffer.concat([this.#bytes, bytes]);
      while (this.#bytes.length >= 4 && this.#bytes.length >= 4 + this.#bytes.readUInt32BE(0)) {
        const end = 4 + this.#bytes.readUInt32BE(0);
        this.#read(JSON.parse(this.#bytes.subarray(4, end)));
        this.#bytes = this.#bytes.subarray(end);
      }
    });
    this.#socket.on("error", () => {});
    this.#socket.on("close", () => this.#waiting.forEach((done) => done({ closed: true })));
    this.hello = new Promise((done) => this.#waiting.set("hello", done));
    this.send({ hello });
  }

  #read(message) {
    const [[kind, content]] = Object.entries(message);
    const id = kind === "hello" ? "hello" : content.id;
    this.#waiting.get(id)?.(message);
    this.#waiting.delete(id);
  }

  send(message) {
    const text = Buffer.from(JSON.stringify(message));
    const head = Buffer.alloc(4);
    head.writeUInt32BE(text.length);
    this.#socket.write(Buffer.concat([head, text]));
  }

  call(command, request) {
    const call = { call: { id: (this.#last += 1), command, request } };
    const reply = new Promise((done) => this.#waiting.set(this.#last, done));
    this.send(call);
    return reply;
  }

  close() {
    this.#socket.destroy();
  }
}

/** A connection to the node of a folder. A call that the node refuses throws. */
async function session(node) {
  const role = "window";
  const socket = join(node, "run/hearth.sock");
  // A client of the same version repeats the node's hello.
  const first = new Connection(socket, { protocol: 1, build: "0.1.0", role });
  const hello = { ...(await first.hello).hello, role };
  first.close();
  const connection = new Connection(socket, hello);
  await connection.hello;
  const call = async (command, request = {}) => {
    const message = await connection.call(command, request);
    if (!message.reply) throw new Error(`${command}: ${JSON.stringify(message)}`);
    return message.reply.reply;
  };
  return { connection, call };
}

/** Uses each feature that stores something in the node's data directory. */
async function fill(node, mock) {
  const { connection, call } = await session(node);
  const cluster = (await call("status")).clusters[0].id;
  const lock = await call("cluster", { cluster });

  const target = { kind: "webhook", url: `${mock}/hook` };
  const ntfy = { kind: "ntfy", server: mock, topic: "hearth", token: "example" };
  const telegram = { kind: "telegram", server: mock, chat: "1", token: "1:example" };
  const email = { kind: "email", server: "127.0.0.1:2525", security: "none", user: null, password: null, from: "node@example.org", to: "sam@example.org" };
  for (const [number, channel] of [target, ntfy, telegram, email].entries()) {
    await call("set_channel", { id: null, target: channel, least: ["info", "warning", "critical", "warning"][number] });
  }
  await call("remove_channel", { id: (await call("channels")).channels[0].id });
  await call("set_digest", { on: true });

  const { draft } = await call("charter", { cluster });
  await call("change_charter", { cluster, change: { kind: "propose", form: draft } });
  await call("describe_operator", { cluster, operator: 2, on: "country", value: "PT" });
  await call("disclose", { cluster, changes: [{ fact: "country", told: true, value: "PT" }] });
  await call("change_display", { labels: [{ pubkey: lock.validators[0].pubkey, label: "first" }], explorer: null });
  await call("confirm_operator", { cluster, seat: 2, confirmed: true });
  await stake(call);

  const file = join(folder, "api.hearthbackup");
  await call("back_up", { cluster, path: file, passphrase: words });
  await call("practise_restore", { cluster, path: file, passphrase: words });
  await call("move_in", { path: join(folder, "charon"), history: null, confirmed: true });
  const history = join(folder, "history.json");
  await call("slashing_export", { cluster, path: history, keys: "shares", complete: true });
  await call("slashing_import", { cluster, path: history, confirmed: true });
  const leaving = { cluster, validators: [lock.validators[1].pubkey] };
  const asked = await call("exit", { ...leaving, nonce: null });
  await call("exit", { ...leaving, nonce: asked.nonce });
  await call("set_fee_recipient", { cluster, fee_recipient: someone });

  // The lobby of a second cluster stays in the folder.
  const seat = { nickname: "Sam", listen: null, address: "127.0.0.1:3650", relay: null };
  const plan = { name: "second", network: "hoodi", operators: 4, threshold: 3, validators: 2, withdrawal_address: address, fee_recipient: address, compounding: true, seat };
  await call("plan_cluster", plan);

  await call("skip_step", { step: "boot", skipped: true });
  await call("plan_consolidation", { validator: "7" });
  const seats = ["me", "friend", "friend", "professional"];
  const terms = { network: "hoodi", seats, account: someone, withdrawal_address: address, validators: 2, compounding: true, amount_eth: 32 };
  await call("committee", { action: "plan", terms, seat: { ...seat, address: "127.0.0.1:3660" } });
  await call("change_settings", { cluster: null, nickname: "Sam", time_servers: [] });

  // The node signs on, and sends its notes to the others.
  await pause(2 * slotMs);
  connection.close();
}

/** Two transactions in `stake.json`. A wallet reports the first one as sent. */
async function stake(call) {
  const prepare = async (validator) => {
    const order = { kind: "compound", validator, amount: null, target: null, anyway: false };
    const { hash } = await call("prepare_stake", { ...order, seen: null });
    return (await call("prepare_stake", { ...order, seen: hash })).request;
  };
  await call("report_stake", { request: await prepare("0"), result: { kind: "sent", hash: `0x${"2".repeat(64)}` } });
  await prepare("1");
}

/** An operator of SSV Network that has lost its signing history once, and has signed since. */
async function ssv() {
  const operators = join(folder, "ssv");
  const node = join(operators, "node0");
  const logged = (pattern) => readFileSync(join(node, "hearth.log"), "utf8").match(pattern).length;
  const attestations = () => logged(/submitted.*attester/g);
  const demo = held(operators, "--ssv");
  try {
    await until("an attestation", attestations);
    demo.stdin.write("1\n");
    await ended(node);
    for (const ending of ["", "-wal"]) rmSync(join(node, `ssv-operator/slashing.sqlite${ending}`), { force: true });
    const before = attestations();
    demo.stdin.write("1\n");
    await until("a second start", () => logged(/running an operator/g) > 1);
    await pause(500);
    demo.stdin.write("1\n");
    await ended(node);
    keep(join(node, "ssv-operator"), "ssv/waiting", (path) => /ssv-operator(\/slashing\.sqlite(-wal)?)?$/.test(path));
    demo.stdin.write("1\n");
    await until("attestations with a new history", () => attestations() > before + 2);

    const { connection, call } = await session(node);
    const backup = join(folder, "ssv-key.json");
    await call("ssv_operator", { action: "backup", file: backup, password: words });
    connection.close();
    hearth("stop", "--yes", "--data-dir", node);
    await ended(node);
    keep(backup, "ssv/key.json");
    keep(node, "ssv/folder", isStored);
    const id = sha256(readFileSync(join(node, "ssv-operator/operator-key.pub")));
    keep(join(operators, "state"), "ssv/state", (path) => !path.includes("/records/") || path.includes(id));
  } finally {
    demo.stdin.end();
    await once(demo, "exit");
  }
}

/** Starts a practice run, whose simulated friends and wallet take commands on standard input. */
async function practiceRun(home) {
  mkdirSync(home);
  const env = { ...environment, HOME: home, HEARTH_STATE_DIR: home, TMPDIR: home };
  const child = spawn(program, ["demo", "--practice", "--held"], { env, stdio: ["pipe", "pipe", "ignore"] });
  const output = createInterface({ input: child.stdout });
  const send = async (command) => {
    child.stdin.write(`${JSON.stringify({ id: 1, command })}\n`);
    const [result] = await once(output, "result");
    if (result.kind === "failed") throw new Error(JSON.stringify(result));
    return result;
  };

  const run = { child, send, state: null };
  output.on("line", (line) => {
    const message = JSON.parse(line);
    if (message.kind === "state") run.state = message.state;
    else output.emit("result", message);
  });
  await until("a practice run", () => run.state);
  return run;
}

/** A proxy for an execution client. It refuses requests for event logs before `firstBlock`, as a pruned client does. */
async function pruningProxy(upstream) {
  const proxy = { firstBlock: 0 };
  proxy.server = createServer(async (request, response) => {
    const body = Buffer.concat(await request.toArray());
    const { id, method, params } = JSON.parse(body);
    const headers = { "content-type": "application/json" };
    if (method === "eth_getLogs" && Number(params[0].fromBlock) < proxy.firstBlock) {
      const error = { code: 4444, message: "pruned history unavailable" };
      return response.writeHead(200, headers).end(JSON.stringify({ jsonrpc: "2.0", id, error }));
    }

    const reply = await fetch(upstream, { method: "POST", headers, body }).then((reply) => reply.text(), () => "");
    response.writeHead(200, headers).end(reply);
  });
  await new Promise((done) => proxy.server.listen(0, "127.0.0.1", done));
  proxy.url = `http://127.0.0.1:${proxy.server.address().port}`;
  return proxy;
}

/** Takes a shared stake through the stages that README.md lists, and keeps Sam's files at each one. */
async function sharedStake() {
  const run = await practiceRun(join(folder, "shared"));
  let proxy;
  try {
    const node = run.state.folder;
    const sessions = [await session(node)];
    // Repeats a call until its reply is the wanted one.
    const poll = (command, request = {}, isWanted = () => true) =>
      until(`${command} ${JSON.stringify(request)}`, async () => {
        const reply = await sessions.at(-1).call(command, request);
        if (isWanted(reply)) return reply;
        throw new Error(JSON.stringify(reply));
      });

    const [sam, second, third, , exchange] = run.state.wallets.map(({ address }) => address);
    const contributions = ["11000000000", "9000000000", "7000000000", "5000000000"];
    const members = contributions.map((part, at) => ({ wallet: run.state.wallets[at].address, part }));
    await poll("change_settings", { nickname: "Sam" });
    await poll("plan_cluster", { name: "Family", network: "practice", operators: 4, validators: 1, shared: { members, own_wallet: sam } });
    await until("invitations", () => run.state.open_invitations > 0);
    await run.send({ kind: "invite" });
    const { forming } = await poll("forming", {}, ({ forming }) => forming.stage === "agreeing");
    await poll("agree", { definition_hash: forming.definition_hash });
    await poll("set_ready", { ready: true });
    await poll("begin_ceremony");
    const { cluster } = (await poll("forming", {}, ({ forming }) => forming.formed)).forming.formed;

    const backUp = async (name) => {
      const backup = { cluster, path: join(run.state.files, name), passphrase: words };
      await poll("back_up", backup);
      await poll("practise_restore", backup);
      return backup.path;
    };
    const show = (isWanted) => poll("shared_stake", { cluster }, isWanted);
    const change = (change) => poll("change_shared", { cluster, change });
    const prepare = async (action, overrides) => {
      const { hash, asks } = await poll("prepare_shared", { cluster, action, overrides });
      const confirmations = asks ? { doubt: true } : undefined;
      return poll("prepare_shared", { cluster, action, overrides, seen: hash, confirmations });
    };
    const act = async (action, overrides) => {
      const { hash, message, transaction } = await prepare(action, overrides);
      if (transaction) return run.send({ kind: "pay", transaction });

      const { signature } = await run.send({ kind: "sign", message });
      await change({ kind: "signed", hash, signature });
      return hash;
    };
    const stateFile = join(node, "clusters", readdirSync(join(node, "clusters"))[0], "shared-stake-state.json");
    const finalized = (isWanted) => until("a finalized block", () => isWanted(JSON.parse(readFileSync(stateFile)).state.ledger));
    const keepStage = (name) => keep(stateFile, `shared/stages/${name}.json`);
    const wei = (eth) => `${BigInt(eth * 1000) * 10n ** 15n}`;

    await backUp("first.hearthbackup");
    await act({ kind: "trial", wallet: null });
    await act({ kind: "create", reserve: null });
    const { chain_id, safe } = await show(({ step }) => step === "pay");
    const transfer = (from, eth) => {
      const transaction = { title: "", chain_id, from, from_safe: false, to: safe, value_wei: wei(eth), fee_unread: false, parts: [] };
      return run.send({ kind: "pay", transaction });
    };

    // The simulated friends pay as soon as one member has paid in full.
    await transfer(second, 9);
    await finalized(({ balance }) => balance === wei(21));
    await transfer(exchange, 2);
    await finalized(({ balance }) => balance === wei(23));
    await change({ kind: "claim", amount_wei: wei(2) });
    const { transaction } = await prepare({ kind: "pay" });
    keepStage("collecting");

    const payment = await run.send({ kind: "pay", transaction });
    await change({ kind: "sent", result: { kind: "sent", hash: payment.hash } });
    await run.send({ kind: "stop", operator: 4 });
    const deposit = { kind: "propose", proposal: { kind: "deposit" } };
    const firstDeposit = await act(deposit, ["checklist"]);
    await show(({ proposals }) => proposals[0]?.can_execute);
    keepStage("signed");

    await act({ kind: "execute", hash: firstDeposit }, ["checklist"]);
    await finalized(({ nonce }) => nonce === 1);
    await run.send({ kind: "start", operator: 4 });
    const secondDeposit = await act(deposit);
    const { history, ...view } = await show(({ proposals }) => proposals[0]?.signed_by.length === 4);
    const reserves = view.members.map(({ reserve }) => ({ reserve }));
    write("shared/shown.json", [JSON.stringify({ plan: view.plan, safe, validator: view.validator, threshold: view.threshold, members: reserves }, null, 2)]);
    keep(await backUp("second.hearthbackup"), "shared/backup.hearthbackup");
    await run.send({ kind: "stop", operator: 1 });
    await ended(node);
    keep(node, "shared/folder", isStored);
    neutralizeKeyLocks(join(record, "shared/folder"));
    keep(join(dirname(node), "state"), "shared/state");

    const settings = readFileSync(join(node, "settings.toml"), "utf8");
    const [, executionClient] = /execution-client = "(.*)"/.exec(settings);
    proxy = await pruningProxy(executionClient);
    writeFileSync(join(node, "settings.toml"), settings.replace(executionClient, proxy.url));
    await run.send({ kind: "start", operator: 1 });
    sessions.push(await session(node));
    await transfer(third, 1.5);
    await act({ kind: "execute", hash: secondDeposit });
    // Without the friends, the validator earns nothing, so only the overpayment is left in the Safe.
    for (const operator of [2, 3, 4]) await run.send({ kind: "stop", operator });
    await finalized(({ nonce, phase }) => nonce === 2 && phase === "staking");
    await show(({ step, history }) => step === "staking" && history.every(({ is_final, at_ms }) => is_final && at_ms));
    keepStage("funded");

    proxy.firstBlock = history[0].block + 1;
    await change({ kind: "reread" });
    keepStage("pruned");

    for (const { connection } of sessions) connection.close();
  } finally {
    proxy?.server.close();
    run.child.stdin.end();
    await once(run.child, "exit");
  }
}

/** A catalogue as a publisher signs it with two new keys, and those keys. Source: The Update Framework, 4.3 and 4.5. */
function signed(catalogue) {
  const sorted = (_, value) => (value?.constructor === Object ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value);
  const canonical = (value) => Buffer.from(JSON.stringify(value, sorted));
  const signers = [1, 2].map(() => {
    const { publicKey, privateKey } = generateKeyPairSync("ed25519");
    const keyval = { public: Buffer.from(publicKey.export({ format: "jwk" }).x, "base64url").toString("hex") };
    const key = { keytype: "ed25519", scheme: "ed25519", keyval };
    return { key, keyid: sha256(canonical(key)), privateKey };
  });
  const signatures = (value) => signers.map(({ keyid, privateKey }) => ({ keyid, sig: sign(null, canonical(value), privateKey).toString("hex") }));
  const common = { spec_version: "1.0.0", version: 1, expires: "2200-01-01T00:00:00Z" };
  const role = { keyids: signers.map(({ keyid }) => keyid), threshold: 2 };
  const keys = Object.fromEntries(signers.map(({ keyid, key }) => [keyid, key]));
  const root = { _type: "root", ...common, consistent_snapshot: false, keys, roles: { root: role, targets: role } };
  const manifest = JSON.stringify(catalogue);
  const targets = { "hearth-client-catalogue": { length: manifest.length, hashes: { sha256: sha256(manifest) } } };
  const statement = { _type: "targets", ...common, targets, delegations: { keys: {}, roles: [] } };
  const text = JSON.stringify({ manifest, certificates: [{ signed: root, signatures: signatures(root) }], signatures: signatures(statement) });
  return { text, keys: signers.map(({ key }) => key.keyval.public).join(",") };
}

/** A node with two scripts as its clients: one from a catalogue, and one from its owner. */
async function clients(mock, served) {
  const [node, own] = [join(folder, "with-clients"), join(folder, "geth")];
  // A test start looks for the options in the help.
  const help = "--datadir --authrpc.jwtsecret --http.port --jwt-secret --http-port --devnet";
  const script = `#!/bin/sh\n[ "$1" = --help ] && echo ${help} && exit\necho started\nexec sleep 120\n`;
  writeFileSync(own, script, { mode: 0o755 });
  const system = `linux-${machine()}`;
  const file = { name: "beacon-chain", url: `${mock}/beacon-chain`, bytes: script.length, sha256: sha256(script) };
  const recipe = (name, layer, program, always) => {
    const places = { sources: { [system]: `${mock}/${program}` }, arguments: { always, devnet: ["--devnet"] } };
    return { name, layer, program, version: "1.0.0", license: "GPL-3.0", tried: true, ...places };
  };
  const geth = recipe("Geth", "execution", "geth", ["--datadir={data}", "--authrpc.jwtsecret={jwt}", "--http.port={api_port}"]);
  const prysm = { ...recipe("Prysm", "consensus", "beacon-chain", ["--datadir={data}", "--jwt-secret={jwt}", "--http-port={api_port}"]), files: { [system]: file } };
  const networks = [{ name: "devnet", size_percent: 0, providers: ["a", "b", "c"].map((name) => `${mock}/${name}`) }];
  const { text, keys } = signed({ counter: 10, expires_ms: 4_000_000_000_000, clients: [geth, prysm], networks });
  served.set("/clients.json", text).set("/beacon-chain", script);

  mkdirSync(node, { mode: 0o700 });
  writeFileSync(join(node, "settings.toml"), "map-ports = false\n");
  const env = { ...environment, HEARTH_CATALOGUE_URL: `${mock}/clients.json`, HEARTH_CATALOGUE_KEYS: keys };
  const running = spawn(program, ["run", "--wait-for-cluster", "--time-servers", "off", "--data-dir", node], { env, stdio: "ignore" });
  try {
    await until("a socket", () => existsSync(join(node, "run/hearth.sock")));
    const { connection, call } = await session(node);
    const options = { network: "devnet", folder: join(folder, "clients"), clients: ["prysm"], programs: [own], seat: null };
    await call("suggest_clients", options);
    await call("change_clients", { order: { kind: "install", options, anyway: true }, confirmed: true });
    await until("running clients", () => shown(node).node.clients.clients.every((client) => client.running));
    keep(node, "clients", (path) => path === node || /\/(clients[\w-]*|certificates)\.json$/.test(path));
    await call("change_clients", { order: { kind: "stop" }, confirmed: true });
    await until("stopped clients", () => shown(node).node.clients.clients.every((client) => !client.running));
    connection.close();
  } finally {
    running.kill();
    await once(running, "exit");
  }
}

/** What a node shows, also if it does not sign, which is an error for scripts. */
function shown(node) {
  try {
    return JSON.parse(hearth("status", "--data-dir", node, "--json"));
  } catch (error) {
    return JSON.parse(error.stdout);
  }
}

/** A demo that ends with its standard input. */
function held(operators, ...more) {
  const args = ["demo", "--held", "--all-duties", "--keep", operators, ...more];
  return spawn(program, args, { env: environment, stdio: ["pipe", "ignore", "ignore"] });
}

async function until(what, look) {
  let cause;
  for (let tries = 0; tries < 600; tries += 1) {
    try {
      const found = await look();
      if (found) return found;
    } catch (error) {
      cause = error;
    }
    await pause(500);
  }
  throw new Error(`never seen: ${what}`, { cause });
}

/** Waits for the end of a node and its signer. */
async function ended(node) {
  const status = () => spawnSync(program, ["status", "--data-dir", node], { env: environment, encoding: "utf8" });
  await until("the end of a node", () => /No node was found|is stopped\./.test(status().stderr));
  await pause(3000);
}

/** Copies a file or folder into the record. */
function keep(from, name, wanted = () => true) {
  cpSync(from, join(record, name), { recursive: true, filter: wanted });
}

/** Replaces the time and the computer in the lock files of the node keys. */
function neutralizeKeyLocks(node) {
  for (const name of readdirSync(node, { recursive: true }).filter((name) => name.endsWith("charon-enr-private-key.lock"))) {
    const lock = join(node, name);
    const text = readFileSync(lock, "utf8").replace(/("timestamp": ")[^"]*/, "$12023-11-14T22:13:20.000000000Z");
    writeFileSync(lock, text.replace(/("machine": ")[^"]*/, "$10000000000000000"));
  }
}

/** Gives the folder another name in all text files of the record. */
function replacePaths() {
  for (const name of readdirSync(record, { recursive: true })) {
    const path = join(record, name);
    if (statSync(path).isDirectory()) continue;
    const bytes = readFileSync(path);
    if (!bytes.includes(folder)) continue;
    if (bytes.includes(0)) throw new Error(`${name} has a path, and is no text`);
    writeFileSync(path, bytes.toString().replaceAll(folder, "/hearth"));
  }
}

for (const path of [folder, record]) mkdirSync(path, { recursive: true });
write("machine-id.txt", [machineId]);

const cluster = join(folder, "cluster");
hearth("charon", "create", "cluster", "--cluster-dir", cluster, "--name", "recorded", "--network", "hoodi", "--insecure-keys", "--deposit-amounts", "32", "--withdrawal-addresses", address, "--fee-recipient-addresses", someone);
keep(cluster, "cluster");
cpSync(join(cluster, "node1"), join(folder, "charon"), { recursive: true });

const served = new Map();
const mock = createServer((request, response) => {
  request.resume();
  response.setHeader("content-type", "application/json");
  response.end(served.get(request.url) ?? '{"ok":true}');
});
await new Promise((done) => mock.listen(0, "127.0.0.1", done));
const mockUrl = `http://127.0.0.1:${mock.address().port}`;
await clients(mockUrl, served);
await ssv();
await sharedStake();

const operators = join(folder, "operators");
const demo = held(operators, "--validators", "2", "--slot-ms", `${slotMs}`, "--slots-per-epoch", `${slotsPerEpoch}`);
try {
  const node = join(operators, "node0");
  const status = () => shown(node);
  await until(`${epochs} epochs`, () => Number(status().slot) > epochs * slotsPerEpoch);
  // Without two operators, duties are missed and alerts begin.
  demo.stdin.write("3\n4\n");
  await until("an alert", () => status().alerts.length > 0);
  demo.stdin.write("3\n4\n");
  await fill(node, mockUrl);

  writeFileSync(join(record, "passphrase.txt"), `${words}\n`);
  const backup = join(folder, "backup.hearthbackup");
  hearth("backup", "create", backup, "--data-dir", node, "--passphrase-file", join(record, "passphrase.txt"));
  keep(backup, "backup.hearthbackup");
  hearth("stop", "--yes", "--data-dir", node);
  await pause(3000);
  write("slashing.json", [hearth("slashing", "show", "--data-dir", node, "--json").trim()]);
  neutralizeKeyLocks(node);
  keep(node, "folder", isStored);
  keep(environment.HEARTH_STATE_DIR, "state", (path) => !/-[2-4]\.json$/.test(path));
  hearth("charon", "export", join(record, "charon"), "--data-dir", node, "--yes");
  replacePaths();
} finally {
  demo.stdin.end();
  mock.close();
  await pause(1000);
  demo.kill();
}
process.exit();
