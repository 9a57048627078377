import type {
  AnnounceDepositRequest,
  ClusterReply,
  ConfirmOperatorRequest,
  DepositReply,
  DepositStep,
  DepositView,
} from "$api";

import texts from "../../../messages/en.node.json";
import type { FakeCluster } from "./world";

export const FOLDER = "/home/sam/.local/share/hearth/clusters/5f3a9c1e";
const ETH = 1_000_000_000;

/** Deposit state of a fake cluster. A scenario can set it. */
export function depositOf(cluster: FakeCluster, pubkeys: readonly string[]): DepositView {
  const first: DepositStep = {
    kind: "first",
    validators: cluster.validators.length,
    amount: String(ETH),
    whole: false,
    blind: false,
  };
  const there = cluster.stage !== "queued" || cluster.deposited === true;
  const step = cluster.depositStep ?? (there ? { kind: "complete" } : first);
  const validators = step.kind === "first" || step.kind === "rest" ? pubkeys.slice(-step.validators) : [];
  return {
    step,
    stake: step.kind === "complete" ? String(32 * ETH) : "0",
    said: cluster.said ?? [],
    queue: cluster.queue ?? null,
    validators,
  };
}

/** Deposit files sorted by name, as the node lists them: the small one comes first. */
export function depositFiles({ validators }: ClusterReply, hasLido: boolean): DepositReply {
  const files = [
    { name: "deposit-data-1eth.json", eth: 1, hash: "5c0be1" },
    { name: "deposit-data.json", eth: 32, hash: "9d1f6e" },
  ].map(({ name, eth, hash }) => ({
    path: `${FOLDER}/${name}`,
    hash: hash + "0d3b5a497f1e6c2d4b8a90e7f3c5d1b2a6e4987c0d5f3b1a2e6c4d808c",
    deposits: validators.map(({ pubkey, withdrawal_address }) => ({
      pubkey,
      withdrawal_address,
      amount: String(eth * ETH),
    })),
  }));
  const launchpad = "https://hoodi.launchpad.ethereum.org";
  if (hasLido)
    return {
      network: "hoodi",
      real_money: false,
      launchpad: null,
      top_up: null,
      lido: "https://csm.testnet.fi",
      warnings: [texts["stake.warning.izar"]],
      files: files.slice(1),
    };
  return { network: "hoodi", real_money: false, launchpad, top_up: `${launchpad}/en/top-up`, lido: null, files };
}

/** Stores the deposit progress that the owner announces. */
export function announce(cluster: FakeCluster, { progress }: AnnounceDepositRequest, nowMs: number): void {
  const me = cluster.seats.find((seat) => seat.me)?.number ?? 0;
  const others = (cluster.said ?? []).filter((word) => word.seat !== me);
  cluster.said = progress === "not_made" ? others : [...others, { seat: me, made: progress === "made", at_ms: nowMs }];
}

/** Stores that the owner compared the lock hash with an operator, or asked for their backup. */
export function confirm(cluster: FakeCluster, { seat: number, confirmed, backup }: ConfirmOperatorRequest): void {
  const state = confirmed ? "confirmed" : "not_reported";
  cluster.seats = cluster.seats.map((seat) =>
    seat.number === number ? { ...seat, [backup === true ? "backup" : "lock"]: state } : seat,
  );
}
