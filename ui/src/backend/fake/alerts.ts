import type { Alert, AlertKind, Severity } from "$api";

import { resultOf } from "./rules";

/** Open alert with the node's texts and steps. */
export function alert(kind: AlertKind, severity: Severity, cluster: string | null, sinceMs: number): Alert {
  return {
    ...resultOf("alert", kind),
    kind,
    cluster,
    severity,
    since_ms: sinceMs,
    recovering_since_ms: null,
    resolved_ms: null,
    rests: null,
    cause: null,
  };
}
