import type { Alert, ClusterStage, ClusterView, HealthState, Health, NetworkView, NodeState, RestartTime } from "$api";

import { atClock } from "../../lib/format";

const SEVERITIES = ["critical", "warning", "info"];

/** Health as the node reports it; see health.rs of hearth-status. */
export function judge(state: NodeState, cluster: ClusterView, alerts: readonly Alert[]): Health {
  const maySign = (me: boolean): boolean => !me || cluster.refuses === null;
  const count = (...wanted: string[]): number =>
    cluster.seats.filter(({ me, state }) => maySign(me) && wanted.includes(state)).length;
  const [here, unknown, { needed }] = [count("here", "slow"), count("unknown"), cluster];
  const open = alerts.filter(
    (alert) =>
      alert.severity !== "info" &&
      alert.recovering_since_ms === null &&
      (alert.rests === null || alert.severity === "critical"),
  );
  const bySeverity = [...open].sort(
    (one, other) => SEVERITIES.indexOf(one.severity) - SEVERITIES.indexOf(other.severity),
  );
  const first = bySeverity[0];
  const action = bySeverity.find((alert) => alert.action !== null);
  const present = `${here} of ${cluster.seats.length} operators online`;
  const verdict = (flame: HealthState, sentence: string): Health => ({
    flame,
    sentence,
    here,
    spare: Math.max(0, here - needed),
  });
  if (state.kind === "starting") return verdict("working", `Starting: ${state.waiting_for}.`);
  if (state.kind === "stopping") return verdict("working", "Stopping: the node finishes the current duty first.");
  if (cluster.pause !== null && first?.severity !== "critical") return verdict("working", cluster.pause);
  if (cluster.refuses !== null) {
    return here < needed
      ? verdict("dark", `Not signing: ${cluster.refuses}.`)
      : verdict(
          "needs_you",
          `${here} of ${cluster.seats.length} operators keep the validator running. This node does not sign: ${cluster.refuses}.`,
        );
  }
  if (here + unknown < needed) return verdict("dark", `Not signing: ${present}, ${needed} needed.`);
  if (here < needed) {
    return verdict("ash", `Connecting to the other operators: ${present} so far, ${needed} needed.`);
  }
  if (action !== undefined) {
    const worse = first !== undefined && first.severity !== action.severity ? `${first.title}. ` : "";
    return verdict("needs_you", `${worse}Action needed: ${action.title}.`);
  }
  if (here === needed) return verdict("low", `${present}, none to spare.`);
  if (first !== undefined) return verdict("low", `${present}. ${first.title}.`);
  return verdict("lit", `${present}.`);
}

/** Good time for a restart, until the epoch ends. The node also considers its next duties; see restart.rs of hearth-status. */
export function restartTime(
  clusters: readonly { stage: ClusterStage }[],
  network: NetworkView | null,
  nowMs: number,
): RestartTime | null {
  if (network === null || clusters.every(({ stage }) => stage !== "active")) return null;
  const epochMs = network.slot_ms * network.slots_per_epoch;
  const at = network.genesis_ms + Math.ceil((nowMs + 1 - network.genesis_ms) / epochMs) * epochMs;
  return { good: true, at_ms: at, sentence: `Good time to restart: now until ${atClock(at)}.` };
}
