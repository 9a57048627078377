// Chooses the tabs that appear above a screen.

import type { Route } from "../lib/router";
import { offersPage } from "../model/features";
import type { NodeModel } from "../model/node.svelte";
import { feesOfCluster, onlyCommitteeOf } from "../model/paid-fees";
import { accountPages, clusterOf, isAt, needsCluster, sections, type Page } from "./places";

export function tabsAt(here: Route, node: NodeModel): Page[] {
  if (here.name !== "fees") return sectionTabs(here, node, clusterOf(here));
  if (here.account === null) return [];

  // `fees` is the screen of an SSV account. If the account only pays for one committee, its fees are shown as one of
  // that committee's tabs. Otherwise, the account has tabs of its own.
  const committee = onlyCommitteeOf(node.view, here.account);
  if (committee !== null && here.page === undefined) return sectionTabs(here, node, committee);
  return accountPages(here.account);
}

/** Returns the pages of the current sidebar entry, without those that the selected cluster doesn't support. */
function sectionTabs(here: Route, node: NodeModel, clusterId: string | null): Page[] {
  const cluster = node.chosen(clusterId);
  const payer = feesOfCluster(node.view, cluster?.id)?.account;
  const menu = sections(clusterId, payer, cluster?.shared !== undefined);
  const pages = menu.find((section) => section.pages.some((page) => isAt(here, page)))?.pages ?? [];

  if (cluster === null) return pages.filter(({ route }) => node.hasClusters || !needsCluster(route));
  return pages.filter(({ route }) => offersPage(node.view, cluster, route.name));
}
