import type { SsvDirectoryReply, SsvDirectoryRequest, SsvListed, SsvOrder } from "$api";

const CLAIMS: [number, string, string[]][] = [
  [12, "Alder Staking", ["Geth", "Lighthouse", "Hetzner", "Germany"]],
  [13, "Alder Staking 2", ["Geth", "Lighthouse", "Hetzner", "Finland"]],
  [220, "Birch Nodes", ["Nethermind", "Teku", "OVH", "Canada"]],
  [221, "Cedar", ["Besu", "Nimbus", "Latitude", "Brazil"]],
  [223, "Dogwood Labs", ["Reth", "Prysm", "Sakura", "Japan"]],
  [224, "Elm Custody", ["Erigon", "Lodestar", "AWS", "Singapore"]],
  [230, "<img src=x>", []],
];

/** Operators in the directory of a fake node. */
export const LISTED = CLAIMS.map(([number, name, parts], place): SsvListed => ({
  number,
  name,
  parts,
  verified: parts.length > 0,
  private: number === 224,
  record: parts.length > 0 ? `99.${91 + place}` : "",
  fee: `0.0${place + 2}1`,
  validators: 900 - 117 * place,
  server: parts.length > 0 ? `dkg${number}.example.org` : "",
}));

const ORDERS: Record<SsvOrder, (a: SsvListed, b: SsvListed) => number> = {
  record: (a, b) =>
    Number(b.verified) - Number(a.verified) ||
    Number(a.private) - Number(b.private) ||
    Number(b.record) - Number(a.record),
  fee: (a, b) => Number(a.fee) - Number(b.fee),
  validators: (a, b) => b.validators - a.validators,
  name: (a, b) => a.name.localeCompare(b.name),
};

export function searchDirectory(
  { search, order, numbers }: SsvDirectoryRequest,
  loadedMs: number | null,
): SsvDirectoryReply {
  const all = loadedMs === null ? [] : LISTED;
  const found = all.filter(({ number, name, parts }) =>
    [number, name, ...parts].join(" ").toLowerCase().includes(search.toLowerCase()),
  );
  return {
    server: "https://api.ssv.network",
    loaded_ms: loadedMs,
    matching: found.length,
    found: found.sort(ORDERS[order]),
    requested: all.filter(({ number }) => numbers.includes(number)),
  };
}
