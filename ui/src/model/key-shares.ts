// Helpers for changing a cluster's operators or renewing its key shares. Every such change creates a new generation of
// key shares for the same validator keys. All operators then switch to the new shares, and destroy their old ones.

import type { ClusterView, InviteReply, KeyGeneration, KeysReply } from "$api";

import { count, t } from "../lib/messages";
import { unreachable } from "../lib/unreachable";

/** The kinds of change, with the most urgent first. */
export const KEY_CHANGES = ["replace", "remove", "add", "renew"] as const;
export type KeyChange = (typeof KEY_CHANGES)[number];

/** Returns a change's label and a description of its effect. `name` is the operator who leaves. */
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

/**
 * Returns the id under which the node lists a cluster after a change. That's the `old` id until all operators have
 * switched to the new key shares, and `formed` afterwards. `own` is this node's list of clusters.
 */
export function changedCluster(old: string, formed: string, own: readonly Pick<ClusterView, "id">[]): string {
  return own.some(({ id }) => id === old) ? old : formed;
}

/** Whether an invitation is about the change of an existing cluster. */
export function isChange(invite: Pick<InviteReply, "change">): boolean {
  return invite.change !== null;
}

/**
 * Whether an invitation brings this operator into a cluster that they aren't in yet. Existing operators have already
 * decided what their nodes report to the others. `own` is this node's list of clusters.
 */
export function isNewcomer(invite: Pick<InviteReply, "change">, own: readonly Pick<ClusterView, "id">[]): boolean {
  return !own.some(({ id }) => id === invite.change);
}

/**
 * Describes where the key shares are stored and, if they're `sealed`, that only this computer can unlock them.
 */
export function custody({ sealed, backups }: Pick<KeysReply, "sealed" | "backups">): string {
  const places = backups.length === 0 ? t("keys.hereOnly") : count("keys.hereAndBackups", backups.length);
  return sealed ? `${places} ${t("keys.opensHere")}` : places;
}

/**
 * Returns how many more old key shares must be destroyed before the rest are too few to sign. `alive` is how many may
 * still exist, and `needed` is their threshold.
 */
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

/** Returns the Charon command that makes the same change. `leaving` is the ENR of the operator who leaves. */
export function charonCommand(change: KeyChange, leaving: string): string {
  const command = "charon alpha edit";
  // The operators paste this into their shells, so only a well-formed ENR may appear in it.
  const enr = /^enr:[\w-]+=*$/.test(leaving) ? leaving : "enr:…";
  switch (change) {
    case "replace":
      return `${command} replace-operator --old-operator-enr=${enr} --new-operator-enr=enr:…`;
    case "remove":
      return `${command} remove-operators --operator-enrs-to-remove=${enr}`;
    case "add":
      return `${command} add-operators --new-operator-enrs=enr:…`;
    case "renew":
      return `${command} recreate-private-keys`;
    default:
      return unreachable(change);
  }
}
