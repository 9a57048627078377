// Remembers where this app has saved the backups of the user's nodes. No node can know that, because each one only sees
// its own. Nothing about a passphrase is stored.

import type { ClusterView } from "$api";

import type { PageStorage } from "./storage";

export type SavedBackup = {
  /** The name of the node's server, or `null` for the local node. Unlike the cluster and seat, no node can fake it. */
  node: string | null;
  cluster: string;
  seat: number;
  path: string;
  /** Whether the user pasted the passphrase, and has yet to show that they've stored it. */
  needsRecall: boolean;
};

/** A drive with the backups of several seats. `drive` is `null` for this computer's own disks. */
export type Pile = { drive: string | null; seats: number[] };

type Cluster = Pick<ClusterView, "id" | "needed" | "threshold"> & { seats: readonly { number: number; me: boolean }[] };

const STORAGE_KEY = "hearth.saved-backups";
const MAX_REMEMBERED = 200;

/** Where Linux, macOS and Windows put removable drives and network shares. */
const OTHER_DRIVE = /^((\/run)?\/media\/[^/]+(\/[^/]+)?(?=\/)|\/(mnt|Volumes)\/[^/]+(?=\/)|[abd-zABD-Z]:|\\\\[^\\]+)/;

/** Returns the removable drive or network share that a path is on, or `null` for this computer's own disks. */
export function driveOf(path: string): string | null {
  return OTHER_DRIVE.exec(path.replace(/^\\\\\?\\/, ""))?.[0] ?? null;
}

export function ownSeat({ seats }: Cluster): number | undefined {
  return seats.find(({ me }) => me)?.number;
}

export class SavedBackups {
  /** Whether the user has copied a passphrase since the page loaded, so that it may still be on the clipboard. */
  hasCopiedPassphrase = false;
  #all = $state.raw<SavedBackup[]>([]);

  constructor(
    readonly storage: PageStorage,
    readonly node: SavedBackup["node"],
  ) {
    this.#all = parseBackups(storage.getItem(STORAGE_KEY));
  }

  /** Records a backup of this node's seat. */
  add(cluster: Cluster, path: string, needsRecall: boolean): void {
    const seat = ownSeat(cluster);
    if (seat === undefined) return;
    this.markRecalled(cluster);
    this.#save(
      [...this.#all, { node: this.node, cluster: cluster.id, seat, path, needsRecall }].slice(-MAX_REMEMBERED),
    );
  }

  /** The drives that hold enough backups to rebuild the validator keys, or would with one of this node's seat. */
  pilesAtThreshold(cluster: Cluster): Pile[] {
    const backups = this.#all.filter((one) => one.cluster === cluster.id);
    // Two nodes that claim the same seat count twice, because one of them may be lying.
    const onDrive = (drive: string | null): SavedBackup[] =>
      backups
        .filter(({ path }) => driveOf(path) === drive)
        .filter(
          (one, index, all) => all.findIndex(({ node, seat }) => node === one.node && seat === one.seat) === index,
        );
    const othersOn = (drive: string | null): number =>
      onDrive(drive).filter((one) => !this.#isOwn(one, cluster)).length;

    return distinct(backups.map(({ path }) => driveOf(path)))
      .filter((drive) => othersOn(drive) + 1 >= cluster.threshold)
      .map((drive) => ({
        drive,
        seats: onDrive(drive)
          .map(({ seat }) => seat)
          .sort((a, b) => a - b),
      }));
  }

  /** The backup of this node's seat whose passphrase the user has yet to enter again. */
  awaitingRecall(cluster: Cluster): SavedBackup | undefined {
    return this.#all.find((one) => one.needsRecall && this.#isOwn(one, cluster));
  }

  markRecalled(cluster: Cluster): void {
    this.#save(this.#all.map((one) => (this.#isOwn(one, cluster) ? { ...one, needsRecall: false } : one)));
  }

  #isOwn(backup: SavedBackup, cluster: Cluster): boolean {
    return backup.node === this.node && backup.cluster === cluster.id && backup.seat === ownSeat(cluster);
  }

  #save(all: SavedBackup[]): void {
    this.#all = all;
    this.storage.setItem(STORAGE_KEY, JSON.stringify(all));
  }
}

function distinct<T>(values: readonly T[]): T[] {
  return values.filter((value, index) => values.indexOf(value) === index);
}

function parseBackups(text: string | null): SavedBackup[] {
  try {
    const found = JSON.parse(text ?? "[]") as Partial<SavedBackup>[];
    return found.filter((one): one is SavedBackup => typeof one.path === "string" && Number.isInteger(one.seat));
  } catch {
    return [];
  }
}
