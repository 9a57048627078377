import type { ClusterView } from "$api";

import { howLong, when } from "../../lib/format";
import { t } from "../../lib/messages";
import { announcements } from "../../screens/deposit/deposit";
import { queueProgress } from "../../screens/deposit/progress";
import type { Task } from "../verdict";
import type { Known } from "./tasks";

/** Next step of a cluster before its first duty. */
export function nextStep(cluster: ClusterView, { validators, nowMs }: Known): Task[] {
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
  if (mine?.made === true) taken.push(t("deposit.sent", { at: when(mine.at_ms, nowMs) }));
  if (taken.length > 0) return [says(taken.join(" "))];
  const due = says(step.kind === "rest" ? t("activation.rest") : t("activation.missing"), t("deposit.title"));
  return [step.kind === "first" && step.blind ? { ...due, more: t("activation.seen") } : due];
}
