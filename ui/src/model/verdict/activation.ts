import type { ClusterView } from "$api";

import { howLong, when } from "../../lib/format";
import { t } from "../../lib/messages";
import { announcements, pendingDeposits } from "../../screens/deposit/deposit";
import { queueProgress } from "../../screens/deposit/progress";
import type { Task } from "../verdict";
import type { Known } from "./tasks";

/** Next step of a cluster before its first duty. */
export function nextStep(cluster: ClusterView, { view, validators, nowMs }: Known): Task[] {
  if (cluster.stage !== "queued") return [];
  const { step, queue } = cluster.deposit;
  const says = (text: string, label = t("activation.see")): Task => ({
    rank: "note",
    cluster: cluster.id,
    text,
    actions: [{ label, route: { name: "deposit", cluster: cluster.id } }],
  });
  if (step.kind === "elsewhere") return [{ ...says(t("activation.elsewhere")), rank: "critical" }];
  if (step.kind === "unknown") return [says(t("activation.unknown"))];
  if (step.kind === "settling" && view.node.lacks_finality) return [says(t("activation.noFinality"))];
  if (step.kind === "settling")
    return [{ ...says(t("activation.settling")), ...(queue === null ? {} : { more: queueProgress(queue, nowMs) }) }];
  if (step.kind === "complete") {
    const first = Math.min(
      ...validators.map((one) => (one.cluster === cluster.id ? (one.activation_ms ?? Infinity) : Infinity)),
    );
    if (first !== Infinity)
      return [says(t("activation.first", { when: when(first, nowMs), left: howLong(first - nowMs) }))];
    return [says(queue === null ? t("activation.waits") : queueProgress(queue, nowMs))];
  }
  const { mine, others } = announcements(cluster);
  const taken = others.map(({ name, word }) =>
    t(word.made ? "deposit.otherMade" : "deposit.otherMakes", { name, at: when(word.at_ms, nowMs) }),
  );
  const sent = pendingDeposits(view, validators, cluster.id).filter(({ stage }) => stage !== "prepared");
  // Without transactions of its own, the node has only the owner's word.
  const isSent = sent.length === 0 ? mine?.made === true : sent.length >= step.validators;
  if (isSent) taken.push(t("activation.sent"));
  if (taken.length > 0) return [says(taken.join(" "))];
  const due = says(step.kind === "rest" ? t("activation.rest") : t("activation.missing"), t("deposit.title"));
  return [step.kind === "first" && step.blind ? { ...due, more: t("activation.seen") } : due];
}
