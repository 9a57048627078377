// Navigation in the guided setup: which step the current screen belongs to, and which screen comes next.
// `place` holds the question of where the node runs. A "committee" is a cluster with professional SSV operators.

import type { FormingStage, NodeView, SetupStepKind } from "$api";

import type { Route } from "../../lib/router";
import type { App } from "../../model/app.svelte";
import { currentStep } from "../../model/committee.svelte";
import { setupOf } from "../../model/setup";
import { wizardStep } from "../existing/steps";

/** The steps that prepare this computer. They come after the plan, which determines the clients' network. */
const COMPUTER_STEPS: readonly SetupStepKind[] = ["clients", "boot", "phone"];

/** The steps that have their own page under `#/setup`. */
export const SETUP_PAGES = ["name", "clients", "boot", "phone", "backup", "deposit"] as const;
type SetupPage = (typeof SETUP_PAGES)[number];

/** The screens on which the user makes or reads a cluster plan. */
const PLANNING_ROUTES: readonly Route["name"][] = ["plan", "committee-plan", "join", "definition"];

const STEP_OF_STAGE: Record<FormingStage, SetupStepKind | null> = {
  defining: "plan",
  inviting: "invite",
  agreeing: "words",
  gathering: "keys",
  ceremony: "keys",
  formed: "keys",
  refused: null,
};

/** The page for a step name from a URL. It also accepts the names that earlier versions used. */
export function pageOf(step: string): SetupPage | null {
  if (step === "beacon") return "clients";
  if (step === "running") return "boot";
  return SETUP_PAGES.find((page) => page === step) ?? null;
}

/**
 * The screens that begin a setup. Joining isn't listed, because an invitation asks where the node runs on its own page.
 */
const STARTING_ROUTES: readonly Route["name"][] = ["plan", "existing", "definition", "bring-back", "move-in"];

/** Whether to ask where the node should run before showing the current screen. */
export function asksPlace({ place, router: { route } }: App): boolean {
  const isBeginning = route.name === "start" ? route.question === "what" : STARTING_ROUTES.includes(route.name);
  return isBeginning && place.needsAnswer;
}

/** Whether the app is showing the first connection to a server, rather than the settings of an existing one. */
export function isConnecting({ place, router, server }: App): boolean {
  return router.route.name === "server" && server.shell !== null && (place.addsServer || place.isFirstConnection);
}

/** Whether the current screen is the backup step that follows a split, which outlasts the node's guided setup. */
export function backsUpSplit({
  router: { route },
  node,
  newCluster,
}: Pick<App, "router" | "node" | "newCluster">): boolean {
  const isBackupStep = route.name === "setup" && route.step === "backup";
  return isBackupStep && newCluster.splitCluster !== null && newCluster.splitCluster === setupOf(node.view)?.cluster;
}

/** The setup step that the current screen belongs to. `null` outside the guided setup. */
export function shownStep({ router, node, newCluster, committee, place }: App): SetupStepKind | null {
  const { route } = router;
  const { forming } = newCluster;
  if (route.name === "committee") return committee.unfinished && (currentStep(committee.unfinished)?.kind ?? null);
  if (route.name === "forming") return forming && forming.change === null ? STEP_OF_STAGE[forming.stage] : null;
  if (backsUpSplit({ router, node, newCluster })) return "backup";
  if (setupOf(node.view)?.guided !== true) return null;
  if (route.name === "setup") return pageOf(route.step);

  const isBeforeSteps = place.needsAnswer && (route.name === "join" || STARTING_ROUTES.includes(route.name));
  if (isBeforeSteps || node.hasClusters) return null;
  if (route.name === "start" && route.question === "you") return "name";
  if (route.name === "existing") return wizardStep(route) === "clients" ? "clients" : "plan";

  const choosesSeats = route.name === "start" && route.question === "who";
  if (!PLANNING_ROUTES.includes(route.name) && !choosesSeats) return null;
  return newCluster.asksName ? "name" : "plan";
}

/** Whether the guided setup still has this step to go through. */
export function isAhead(step: SetupStepKind, view: NodeView | null): boolean {
  const setup = setupOf(view);
  return setup?.guided === true && setup.steps.some(({ kind, state }) => kind === step && state === "open");
}

function isBeforePlan({ node, newCluster, committee }: Pick<App, "node" | "newCluster" | "committee">): boolean {
  return !node.hasClusters && newCluster.unfinished === null && committee.unfinished === null;
}

/** The invitation that the current screen shows, or is preparing the node's computer for. */
export function pendingInvitation(app: App): App["frame"]["invited"] {
  const { name } = app.router.route;
  return (name === "join" || name === "setup") && isBeforePlan(app) ? app.frame.invited : null;
}

/**
 * The screen that follows a step. Any open steps that prepare this computer come first, and then the cluster's.
 *
 * The node's status may predate the user's click, so the state that it reports for the `finished` step is ignored.
 */
export function screenAfter(finished: SetupStepKind, { node, newCluster, committee, invitation }: App): Route {
  // An invitation that's waiting comes first. The remaining steps follow once its seat is taken.
  if (invitation !== "" && isBeforePlan({ node, newCluster, committee })) return { name: "join", link: null };

  const setup = setupOf(node.view);
  const steps = setup?.guided === true ? setup.steps : [];
  // If `finished` isn't one of these steps, its index is -1, so all of them are considered.
  const laterSteps = COMPUTER_STEPS.slice(COMPUTER_STEPS.indexOf(finished) + 1);
  const nextComputerStep = laterSteps.find((kind) => isAhead(kind, node.view));
  if (nextComputerStep !== undefined) return { name: "setup", step: nextComputerStep };

  if (newCluster.unfinished !== null) return { name: "forming" };
  if (finished === "keys") return { name: "setup", step: "backup" };
  if (committee.unfinished !== null) return { name: "committee" };
  if (!node.hasClusters) return { name: "home" };

  const nextClusterStep = steps.find(
    ({ kind, state }) => (kind === "backup" || kind === "deposit") && kind !== finished && state !== "done",
  );
  return nextClusterStep === undefined ? { name: "home" } : { name: "setup", step: nextClusterStep.kind };
}
