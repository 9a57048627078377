import type { NodeView, SetupStepKind, SetupView } from "$api";

import type { Route } from "../lib/router";
import { unreachable } from "../lib/unreachable";

/** Steps to the first duty; `null` from a node of an earlier version, and while a node opens its clusters. */
export function setupOf(view: NodeView | null): SetupView | null {
  return view?.node.setup ?? null;
}

/** Screen of a step. */
export function routeOfStep(step: SetupStepKind, cluster: string | null): Route {
  switch (step) {
    case "name":
    case "clients":
    case "boot":
    case "phone":
      return { name: "setup", step };
    case "plan":
    case "invite":
    case "words":
    case "keys":
      return { name: "forming" };
    case "backup":
      return { name: "keys", cluster };
    case "deposit":
      return { name: "deposit", cluster };
    case "first_duty":
      return { name: "home" };
    default:
      return unreachable(step);
  }
}
