import type { NodeView, SetupStepKind, SetupView } from "$api";

import type { Route } from "../lib/router";
import { unreachable } from "../lib/unreachable";

/** Returns the setup steps that lead to the first duty. `null` while a node opens its clusters. */
export function setupOf(view: NodeView | null): SetupView | null {
  return view?.node.setup ?? null;
}

/** Whether the node's only cluster hasn't reached its first duty. False if the node has other work, or if that's unknown. */
export function isStillInSetup(view: NodeView | null): boolean {
  if (view?.clusters.length !== 1 || view.node.ssv_operator !== undefined) return false;

  // Once a cluster has begun to sign, the steps belong to another cluster that's being formed.
  const setup = setupOf(view);
  if (setup?.guided !== true) return false;

  return setup.steps.some(({ kind, state }) => kind === "first_duty" && state !== "done");
}

/**
 * Returns the screen for a setup step. Outside the guided setup, the backup and deposit steps use their cluster's
 * regular pages.
 */
export function routeOfStep(step: SetupStepKind, setup: SetupView | null): Route {
  const cluster = setup?.cluster ?? null;

  // For an SSV committee, most steps are on a single checklist screen.
  const committeeRoute = setup?.committee === true ? ({ name: "committee" } as const) : null;
  switch (step) {
    case "name":
    case "clients":
    case "boot":
    case "phone":
      return { name: "setup", step };
    case "operator_key":
    case "seats":
    case "operators":
    case "registration":
      return { name: "committee" };
    case "plan":
    case "invite":
    case "words":
    case "keys":
      return committeeRoute ?? { name: "forming" };
    case "backup":
      return committeeRoute ?? (setup?.guided ? { name: "setup", step } : { name: "keys", cluster });
    case "deposit":
      return committeeRoute ?? (setup?.guided ? { name: "setup", step } : { name: "deposit", cluster });
    case "first_duty":
      return committeeRoute ?? { name: "home" };
    default:
      return unreachable(step);
  }
}
