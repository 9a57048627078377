import type { ClusterView } from "$api";

import { howLong } from "../../lib/format";
import { t } from "../../lib/messages";
import { announcements, pendingDeposits } from "../../screens/deposit/deposit";
import { epochsMs, FINALITY_EPOCHS } from "../waits";
import type { Known } from "./tasks";

type Activation = { state: "elsewhere" | "unknown" | "due" | "announced" | "sent" | "paid"; text: string };

/** Duration as in the node's tasks, which have no seconds. */
export function roughly(ms: number): string {
  return howLong(Math.max(60_000, ms));
}

/** Start of the first validator, once the chain has set it. */
export function scheduledMs({ id }: ClusterView, { validators }: Known): number | null {
  const times = validators.flatMap((one) => (one.cluster === id ? (one.activation_ms ?? []) : []));
  return times.length === 0 ? null : Math.min(...times);
}

/** Progress of a cluster's deposit. Same rules as `guide/activation.rs` of hearth-status. */
export function activation(cluster: ClusterView, known: Known): Activation {
  const { view, validators, nowMs } = known;
  const { step, queue } = cluster.deposit;
  if (step.kind === "elsewhere") return { state: "elsewhere", text: t("activation.elsewhere") };
  if (step.kind === "vanished") return { state: "unknown", text: t("deposit.vanishedText") };
  if (step.kind === "unknown") return { state: "unknown", text: t("activation.unknown") };
  if (step.kind === "settling") {
    if (view.node.lacks_finality) return { state: "sent", text: t("activation.noFinality") };
    const left = roughly(epochsMs(FINALITY_EPOCHS, view.network));
    return { state: "sent", text: t("activation.settling", { left }) };
  }
  if (step.kind === "complete") {
    const atMs = scheduledMs(cluster, known) ?? queue?.active_ms ?? null;
    const text = atMs === null ? t("activation.waits") : t("activation.firstIn", { left: roughly(atMs - nowMs) });
    return { state: "paid", text };
  }
  const { mine, others } = announcements(cluster);
  const taken = others.map(({ name, word }) =>
    t(word.made ? "activation.otherMade" : "activation.otherMakes", { name }),
  );
  const sent = pendingDeposits(view, validators, cluster.id).filter(({ stage }) => stage !== "prepared");
  // Without transactions of its own, the node has only the owner's word.
  const isSent = sent.length === 0 ? mine?.made === true : sent.length >= step.validators;
  if (isSent) return { state: "sent", text: [...taken, t("activation.sent")].join(" ") };
  if (taken.length > 0) return { state: "announced", text: taken.join(" ") };
  return { state: "due", text: step.kind === "rest" ? t("activation.rest") : t("activation.missing") };
}
