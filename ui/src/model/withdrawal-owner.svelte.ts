// Remembers whether a cluster's withdrawal address is the user's, so that the app doesn't urge a guest to make someone
// else's deposit. The answer only changes what the app offers first. It never allows or prevents a deposit.
// Each node has its own answers, because a server could claim the id of another node's cluster.

import type { ClusterView } from "$api";
import { SvelteMap } from "svelte/reactivity";

import type { OwnSeats } from "./own-computers.svelte";
import type { PageStorage } from "./storage";

export type Owner = "user" | "other" | "unknown";

type Cluster = Pick<ClusterView, "id" | "name" | "seats">;

export const ownerKey = (cluster: string): string => `hearth.withdrawal-owner.${cluster}`;

export class WithdrawalOwners {
  /** The answers that were given since the page loaded, by cluster id. */
  readonly #answers = new SvelteMap<string, Owner>();

  constructor(
    readonly storage: PageStorage,
    readonly ownSeats: Pick<OwnSeats, "confirmedIn">,
  ) {}

  /** Who owns a cluster's withdrawal address. The organizer isn't asked, because they entered it. */
  of(cluster: Cluster): Owner {
    const answer = this.#answers.get(cluster.id) ?? this.storage.getItem(ownerKey(cluster.id));
    if (answer === "user" || answer === "other") return answer;

    const isOrganizer = cluster.seats.some(({ me, number }) => me && number === 1);
    return isOrganizer || this.ownSeats.confirmedIn(cluster).includes(1) ? "user" : "unknown";
  }

  answer({ id }: Cluster, owner: "user" | "other"): void {
    this.#answers.set(id, owner);
    this.storage.setItem(ownerKey(id), owner);
  }
}
