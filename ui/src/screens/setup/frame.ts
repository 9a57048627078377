// Decides which screens use the setup's layout (`Frame.svelte`), and what its ring shows. The ring is a drawing of
// the cluster with one seat per operator. A "committee" is a cluster with professional SSV operators.

import type { Seating } from "../../components/ring/seats";
import type { Route } from "../../lib/router";
import type { App } from "../../model/app.svelte";
import { setupOf } from "../../model/setup";
import { clusterSeating } from "../cluster/seating";
import { asksPlace, isConnecting, pendingInvitation } from "./path";
import { committeeSeating, lobbySeating, plannedSeating } from "./seating";
import { fitTakers } from "./seats";

const FRAMED_ROUTES: readonly Route["name"][] = [
  "start",
  "plan",
  "existing",
  "committee-plan",
  "definition",
  "join",
  "request",
  "forming",
  "committee",
  "setup",
  "hire",
  "register",
];

/** Whether the current screen is a setup step, and so has the ring next to it. */
export function isFramed(app: App): boolean {
  return asksPlace(app) || isConnecting(app) || FRAMED_ROUTES.includes(app.router.route.name);
}

/** Whether the current screen has to wait until the user has finished connecting to a server. */
export function waitsForServer({ place, router }: App): boolean {
  const { name } = router.route;
  return place.holdsConnectionPage && (name === "home" || FRAMED_ROUTES.includes(name));
}

/** The ring for the cluster that the current screen is setting up. */
export function shownSeating(app: App, ownName: string): Seating {
  const { node, frame, newCluster, committee } = app;
  const { route } = app.router;
  if (route.name === "committee" && committee.state)
    return committeeSeating(committee.state, ownName, frame.professionals);

  const lobby = route.name === "forming" ? newCluster.forming : newCluster.unfinished;
  // A plan that was made elsewhere has no seats at first.
  if (lobby && lobby.seats.length > 0) return lobbySeating(lobby, node.cluster(lobby.change?.cluster ?? ""));
  const previewed = frame.planned ?? pendingInvitation(app)?.seats;
  if (previewed !== undefined) return plannedSeating(previewed);

  if (route.name !== "request" && committee.unfinished !== null)
    return committeeSeating(committee.unfinished, ownName, []);
  if (route.name === "request" || route.name === "setup") {
    const cluster = node.chosen(route.name === "request" ? route.cluster : (setupOf(node.view)?.cluster ?? null));
    if (cluster !== null) return clusterSeating(cluster, node.stale, committee.state?.seats);
  }

  // Nothing is planned yet, so show the saved draft or the default seats.
  return plannedSeating(fitTakers(app.ownComputers.takers).map((kind) => ({ kind })));
}
