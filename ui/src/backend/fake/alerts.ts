import type { Alert, AlertKind, RunbookStep, Severity } from "$api";

/** Alert with the node's texts; see alerts/ of hearth-status. */
export function alert(kind: AlertKind, severity: Severity, cluster: string | null, sinceMs: number): Alert {
  const [title, text, action] = words(kind);
  return {
    kind,
    cluster,
    severity,
    since_ms: sinceMs,
    recovering_since_ms: null,
    resolved_ms: null,
    title,
    text,
    action,
    why: "Starts when it lasts for 3 minutes. Ends when that has been over for 1 minute.",
    rests: null,
    steps: steps(kind),
    waiting: "Each missed attestation costs very little. Nothing else is at risk.",
    cause: null,
  };
}

/** Steps against some alerts; see runbook.rs of hearth-status. */
function steps(kind: AlertKind): RunbookStep[] {
  const online: RunbookStep = {
    say: "Check that this computer is online. If not, look at its network and the router.",
    done: true,
    then: null,
  };
  const write = (names: string): RunbookStep => ({
    say: `Write to ${names}.`,
    done: null,
    then: {
      kind: "copy",
      text: `Hi ${names}, our validator needs your signatures. Could you check that the computer is on and online?`,
    },
  });
  switch (kind.code) {
    case "not_signing":
      if (kind.reason !== null) {
        return [
          { say: `If this reason has a time, wait until then: ${kind.reason}.`, done: null, then: null },
          { say: "The clock of this computer is right.", done: true, then: { kind: "measure" } },
          { say: "See in the log why this node did not sign.", done: null, then: { kind: "open", place: "log" } },
          { say: "This node signs.", done: false, then: null },
        ];
      }
      return [
        online,
        write(kind.missing.join(" and ")),
        { say: `Wait until ${kind.needed} operators are online.`, done: false, then: null },
      ];
    case "operator_dark":
      return [online, write(kind.name), { say: `Wait until ${kind.name} is online.`, done: false, then: null }];
    case "beacon_node_down":
      return [
        {
          say: "The program of the beacon node runs. If the command finds none, start it.",
          done: null,
          then: { kind: "run", command: "docker ps" },
        },
        { say: "The disk of this computer has space.", done: true, then: { kind: "measure" } },
        { say: "A beacon node answers at its address.", done: false, then: { kind: "open", place: "beacons" } },
      ];
    default:
      return [];
  }
}

function words(kind: AlertKind): [string, string, string | null] {
  switch (kind.code) {
    case "not_signing":
      if (kind.reason !== null) {
        return [
          "Your node does not sign",
          `Reason: ${kind.reason}.`,
          "If the reason says when it signs again, wait until then. Otherwise check the node's log.",
        ];
      }
      return [
        "Not enough operators to sign",
        `${kind.here} operators are online, ${kind.needed} are needed. Missing: ${kind.missing.join(", ")}. Until enough are back, ` +
          "your validator misses every duty. Each missed attestation costs very little. Nothing else is at risk.",
        null,
      ];
    case "operator_dark":
      return [
        `${kind.name} is offline`,
        `Your validator keeps running with ${kind.here} operators, ${kind.needed} are needed. If one more goes offline, it stops ` +
          "until one returns.",
        null,
      ];
    case "operator_not_signing":
      return [
        `${kind.name} is connected but does not sign`,
        `The latest attestations have no signature from ${kind.name}. Your validator keeps running with ${kind.here} operators, ` +
          `${kind.needed} are needed. If one more goes offline, it stops until one returns.`,
        `Tell ${kind.name}. On their computer, the app or \`hearth status\` shows the reason.`,
      ];
    case "beacon_node_down":
      return [
        "A beacon node is not working",
        `${kind.url} does not respond or is not synced. Another beacon node replaces it, and duties continue.`,
        "Start this beacon node, or wait until it has synced.",
      ];
    case "left_out":
      return [
        `The cluster in ${kind.folder} does not run`,
        `${kind.reason}. Your node performs no duties for it. The other operators continue if enough of them are online. Your other clusters are not affected.`,
        "Fix the problem. If the cluster does not run after 10 minutes, restart the node.",
      ];
    case "clients_disk":
      return [
        "The disk of the Ethereum clients fills",
        kind.reason,
        "Free up space, sync the execution client again, or use a larger disk.",
      ];
    case "relay_only":
      return [
        `${kind.name} is connected only through a relay`,
        "Duties continue a little slower, and they depend on the relay.",
        null,
      ];
    case "other_withdrawal_address":
      return [
        "The stake goes to another address than planned",
        `The chain sends the stake of ${kind.validators} validators to ${kind.found}. Your plan says ${kind.planned}. The first deposit ` +
          "decides this, and nothing can change it.",
        "Do not deposit anything else. Call the other operators: a threshold of them signed that deposit, or the plan has the wrong address.",
      ];
    case "lido_exit":
      return ["Lido may need a validator to exit", kind.reason, "Look at the page of Lido's staking module."];
    case "unannounced_request":
      return [
        "The withdrawal address has sent a request",
        kind.reason,
        "Ask the owner of the withdrawal address. If they did not send it, another person has that wallet.",
      ];
    default:
      return [`An alert of kind ${kind.code}`, "What it means for the stake.", null];
  }
}
