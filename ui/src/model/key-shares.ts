import type { ClusterChangeView, ClusterView, Forming, InviteReply, KeyGeneration, KeysReply, KeySwitch } from "$api";

import { count, t } from "../lib/messages";
import { unreachable } from "../lib/unreachable";

/** Changes of who holds the key, the most urgent first. */
export const KEY_CHANGES = ["replace", "remove", "add", "renew"] as const;
export type KeyChange = (typeof KEY_CHANGES)[number];

/** Name of a change and its effect. `name`: the operator that leaves. */
export function keyChangeWords(change: KeyChange, name: string): { label: string; text: string } {
  switch (change) {
    case "replace":
      return { label: t("changeKeys.replace"), text: t("changeKeys.replaceText", { name }) };
    case "remove":
      return { label: t("changeKeys.remove"), text: t("changeKeys.removeText", { name }) };
    case "add":
      return { label: t("changeKeys.add"), text: t("changeKeys.addText") };
    case "renew":
      return { label: t("changeKeys.renew"), text: t("changeKeys.renewText") };
    default:
      return unreachable(change);
  }
}

/** Earlier key shares. Nodes of earlier versions do not report them. */
export function earlierIn(keys: Partial<KeysReply>): readonly KeyGeneration[] {
  return keys.earlier ?? [];
}

/** Operators whose old key shares keep newer ones from signing. Nodes of earlier versions do not report them. */
export function unstoppedIn({ unstopped = [] }: Partial<Pick<KeyGeneration, "unstopped">>): readonly number[] {
  return unstopped;
}

/** New key shares that wait for the operators. Nodes of earlier versions do not report them. */
export function switchIn(keys: Partial<KeysReply>): KeySwitch | null {
  return keys.switch ?? null;
}

/** Existing cluster that is changed; `null` if the cluster is new. */
export function changeIn(forming: Partial<Forming>): ClusterChangeView | null {
  return forming.change ?? null;
}

/**
 * Cluster with the key shares of a finished change. The node lists the changed cluster under its old id until all operators continue with
 * the new key shares. `own`: clusters of this node.
 */
export function changedCluster(old: string, formed: string, own: readonly Pick<ClusterView, "id">[]): string {
  return own.some(({ id }) => id === old) ? old : formed;
}

/** Whether an invitation is about the change of an existing cluster. */
export function isChange(invite: Partial<InviteReply>): boolean {
  return (invite.change ?? null) !== null;
}

/**
 * Whether an invitation brings this operator into a cluster. The others of a changed cluster have decided what the nodes report.
 * `own`: clusters of this node.
 */
export function isNewcomer(invite: Partial<InviteReply>, own: readonly Pick<ClusterView, "id">[]): boolean {
  return !own.some(({ id }) => id === invite.change);
}

/** Where the key shares are, and where they open. Nodes of earlier versions do not report `backups`. */
export function custody({
  sealed,
  backups = [],
}: Pick<KeysReply, "sealed"> & Partial<Pick<KeysReply, "backups">>): string {
  const places = backups.length === 0 ? t("keys.hereOnly") : count("keys.hereAndBackups", backups.length);
  return sealed ? `${places} ${t("keys.opensHere")}` : places;
}

/** Number of old key shares to destroy until the rest are worthless. */
export function leftToDestroy({ alive, needed }: Pick<KeyGeneration, "alive" | "needed">): number {
  return Math.max(0, alive + 1 - needed);
}

/** Whether an operator leaves in this change. */
export function hasLeaver(change: KeyChange): boolean {
  return change === "replace" || change === "remove";
}

/** Whether a new operator joins in this change. */
export function hasNewcomer(change: KeyChange): boolean {
  return change === "replace" || change === "add";
}

/** Command for the same change in a cluster with Charon. `leaving`: ENR of the operator that leaves. */
export function charonCommand(change: KeyChange, leaving: string): string {
  const command = "charon alpha edit";
  switch (change) {
    case "replace":
      return `${command} replace-operator --old-operator-enr=${leaving} --new-operator-enr=enr:…`;
    case "remove":
      return `${command} remove-operators --operator-enrs-to-remove=${leaving}`;
    case "add":
      return `${command} add-operators --new-operator-enrs=enr:…`;
    case "renew":
      return `${command} recreate-private-keys`;
    default:
      return unreachable(change);
  }
}
