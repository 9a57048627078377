// The app's navigation structure. The sidebar has one entry per section, and each section's pages appear as tabs.

import ChartNoAxesColumn from "@lucide/svelte/icons/chart-no-axes-column";
import Coins from "@lucide/svelte/icons/coins";
import House from "@lucide/svelte/icons/house";
import KeyRound from "@lucide/svelte/icons/key-round";
import Settings from "@lucide/svelte/icons/settings";
import Users from "@lucide/svelte/icons/users";
import type { Component } from "svelte";

import { t } from "../lib/messages";
import {
  ACCOUNT_PAGES,
  dutiesOf,
  isClusterRoute,
  type ClusterRoute,
  type Route,
  type SettingsTab,
} from "../lib/router";

/** A tab. It's also highlighted for the routes in `also`. */
export type Page = { label: string; route: Route; also?: readonly Route["name"][] };

/** Entry of the menu, which opens the first of its pages. */
export type Section = { label: string; icon: Component<{ size?: number }>; pages: readonly [Page, ...Page[]] };

/**
 * Returns the sidebar's sections with all their tabs, for the selected cluster. A section has at most five tabs.
 *
 * `payer` is the user's account that pays the cluster's SSV fees, if any. It replaces the deposit tab with a fees tab.
 * `isShared` says whether the cluster has a shared stake, which changes the deposit tab's label.
 */
export function sections(cluster: string | null, payer?: string, isShared = false): Section[] {
  const clusterTab = (name: ClusterRoute["name"], label: string, ...also: Route["name"][]): Page => ({
    label,
    route: { name, cluster },
    also,
  });
  const settingsTab = (tab: SettingsTab): Page => ({
    label: t(`settings.tab.${tab}`),
    route: { name: "settings", tab },
  });

  // The routes for which the sidebar highlights Home.
  const homeRoutes = [
    "clusters",
    "cluster",
    "start",
    "setup",
    "plan",
    "existing",
    "join",
    "request",
    "definition",
    "bring-back",
    "move-in",
    "forming",
    "committee-plan",
    "committee",
    "ssv",
    "hire",
    "register",
    "ssv-operator",
  ] as const;

  return [
    { label: t("nav.home"), icon: House, pages: [{ label: t("nav.home"), route: { name: "home" }, also: homeRoutes }] },
    {
      label: t("validator.title"),
      icon: Coins,
      pages: [
        { label: t("validator.title"), route: { name: "validators", cluster, find: "" }, also: ["stake"] },
        clusterTab("earnings", t("nav.earnings")),
        payer === undefined
          ? clusterTab("deposit", t(isShared ? "stake.link" : "steps.deposit"), "fees")
          : { label: t("fees.page.fees"), route: { name: "fees", account: payer } },
        clusterTab("manage", t("feeRecipient.title")),
        clusterTab("exit", t("nav.exit")),
      ],
    },
    {
      label: t("operators.title"),
      icon: Users,
      pages: [
        clusterTab("operators", t("operators.title"), "change-keys"),
        clusterTab("diversity", t("nav.diversity")),
        clusterTab("drills", t("nav.drills")),
        clusterTab("charter", t("charter.title")),
        clusterTab("addresses", t("addresses.title")),
      ],
    },
    {
      label: t("nav.activity"),
      icon: ChartNoAxesColumn,
      pages: [
        { label: t("nav.duties"), route: dutiesOf(cluster) },
        clusterTab("compared", t("compared.title")),
        { label: t("nav.health"), route: { name: "health", cluster } },
        { label: t("ready.title"), route: { name: "ready" } },
        { label: t("logs.title"), route: { name: "logs", slot: null }, also: ["report"] },
      ],
    },
    {
      label: t("nav.keys"),
      icon: KeyRound,
      pages: [
        clusterTab("keys", t("nav.keys")),
        clusterTab("shares", t("keys.title"), "key-shares"),
        clusterTab("split-key", t("splitKey.tab")),
        clusterTab("slashing", t("nav.slashing")),
      ],
    },
    {
      label: t("nav.settings"),
      icon: Settings,
      pages: [
        { ...settingsTab("node"), also: ["server"] },
        settingsTab("clients"),
        settingsTab("alerts"),
        settingsTab("privacy"),
        { ...settingsTab("general"), also: ["about", "glossary"] },
      ],
    },
  ];
}

/** Returns the tabs of an SSV owner account. They work even if this node has no cluster. */
export function accountPages(account: string): Page[] {
  const route = { name: "fees", account } as const;
  return [
    { label: t("fees.page.fees"), route },
    ...ACCOUNT_PAGES.map((page) => ({ label: t(`fees.page.${page}`), route: { ...route, page } })),
  ];
}

/** Whether a route belongs to a page. */
export function isAt(here: Route, { route, also = [] }: Page): boolean {
  if (here.name === "settings" && route.name === "settings") return here.tab === route.tab;
  if (here.name === "fees" && route.name === "fees") return here.page === route.page;
  return here.name === route.name || also.includes(here.name);
}

/** Whether a screen is about one cluster. */
export function needsCluster(route: Route): route is ClusterRoute | Extract<Route, { name: "duties" | "cluster" }> {
  return route.name === "duties" || route.name === "cluster" || isClusterRoute(route);
}

/**
 * Returns the route to open when the user switches to another cluster, or to all clusters for `null`. That's the same
 * screen where possible, and otherwise an overview.
 */
export function elsewhere(route: Route, cluster: string | null): Route {
  if (route.name === "health" || route.name === "validators") return { ...route, cluster };
  if (cluster === null) return { name: "clusters" };
  if (route.name === "duties") return { ...route, cluster, duty: null };
  return isClusterRoute(route) && route.name !== "request"
    ? { name: route.name, cluster }
    : { name: "cluster", cluster };
}

/** Returns the cluster that a route names, or `null`. If the screen needs a cluster but names none, returns `first`. */
export function clusterOf(route: Route, first: string | null = null): string | null {
  return "cluster" in route ? (route.cluster ?? (needsCluster(route) ? first : null)) : null;
}
