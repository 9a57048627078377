// Describes how far a new cluster is on the way from its deposit to the activation of its first validator.

import type { ClusterView } from "$api";

import { howLong } from "../../lib/format";
import { t } from "../../lib/messages";
import { announcements, pendingDeposits } from "../../screens/deposit/deposit";
import { scheduledMs, type Known } from "../../model/verdict/tasks";
import { epochsMs, FINALITY_EPOCHS } from "../../model/waits";
import { nodeText } from "./texts";

/**
 * The state of the deposit, with a sentence for the user. It's `due` until someone makes it, `announced` if another
 * operator says that they're making it, `sent` until it's finalized, and then `paid`. `elsewhere` means that the chain
 * has a different withdrawal address than the cluster's plan.
 */
type Activation = { state: "elsewhere" | "unknown" | "due" | "announced" | "sent" | "paid"; text: string };

/** Formats a duration as at least one minute, because the node's tasks never show seconds. */
export function roughly(ms: number): string {
  return howLong(Math.max(60_000, ms));
}

/** Returns the progress of a cluster's deposit. This must match `guide/activation.rs` in hearth-status. */
export function activation(cluster: ClusterView, known: Known): Activation {
  const { view, validators, nowMs } = known;
  const { step, queue } = cluster.deposit;
  if (step.kind === "elsewhere") return { state: "elsewhere", text: nodeText("task.elsewhere") };
  if (step.kind === "vanished") return { state: "unknown", text: t("deposit.vanishedText") };
  if (step.kind === "unknown") return { state: "unknown", text: nodeText("task.depositUnknown") };
  if (step.kind === "settling") {
    if (view.node.lacks_finality) return { state: "sent", text: nodeText("task.noFinality") };
    const left = roughly(epochsMs(FINALITY_EPOCHS, view.network));
    return { state: "sent", text: nodeText("task.settling", { left }) };
  }
  if (step.kind === "complete") {
    const atMs = scheduledMs(cluster, known) ?? queue?.active_ms ?? null;
    const text = atMs === null ? nodeText("task.queued") : nodeText("task.firstDuty", { left: roughly(atMs - nowMs) });
    return { state: "paid", text };
  }

  // The chain doesn't show the deposit yet, so go by the operators' announcements and this node's transactions.
  const { mine, others } = announcements(cluster);
  const otherDeposits = others.map(({ name, word }) =>
    nodeText(word.made ? "task.otherMade" : "task.otherMakes", { name }),
  );
  const sent = pendingDeposits(view, validators, cluster.id).filter(({ stage }) => stage !== "prepared");
  // If the node isn't following any deposit transaction, all it has is the user's statement that they made the deposit.
  const isSent = sent.length === 0 ? mine?.made === true : sent.length >= step.validators;
  if (isSent) return { state: "sent", text: [...otherDeposits, nodeText("task.depositSent")].join(" ") };
  if (otherDeposits.length > 0) return { state: "announced", text: otherDeposits.join(" ") };
  return { state: "due", text: step.kind === "rest" ? nodeText("task.depositRest") : nodeText("task.deposit") };
}
