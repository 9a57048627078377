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

/** Tab. `also`: other routes that belong to it. */
export type Page = { label: string; route: Route; also?: readonly Route["name"][] };

/** Entry of the menu, which opens the first of its pages. */
export type Section = { label: string; icon: Component<{ size?: number }>; pages: readonly [Page, ...Page[]] };

/** The menu with all tabs, for the selected cluster. An entry has at most five tabs. `payer`: the own account that pays its fees. */
export function sections(cluster: string | null, payer?: string, isShared = false): Section[] {
  const of = (name: ClusterRoute["name"], label: string, ...also: Route["name"][]): Page => ({
    label,
    route: { name, cluster },
    also,
  });
  const setting = (tab: SettingsTab): Page => ({ label: t(`settings.tab.${tab}`), route: { name: "settings", tab } });
  const start = [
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
    { label: t("nav.home"), icon: House, pages: [{ label: t("nav.home"), route: { name: "home" }, also: start }] },
    {
      label: t("validator.title"),
      icon: Coins,
      pages: [
        { label: t("validator.title"), route: { name: "validators", cluster, find: "" }, also: ["stake"] },
        of("earnings", t("nav.earnings")),
        payer === undefined
          ? of("deposit", t(isShared ? "stake.link" : "steps.deposit"), "fees")
          : { label: t("fees.page.fees"), route: { name: "fees", account: payer } },
        of("manage", t("feeRecipient.title")),
        of("exit", t("nav.exit")),
      ],
    },
    {
      label: t("operators.title"),
      icon: Users,
      pages: [
        of("operators", t("operators.title"), "change-keys"),
        of("diversity", t("nav.diversity")),
        of("drills", t("nav.drills")),
        of("charter", t("charter.title")),
        of("addresses", t("addresses.title")),
      ],
    },
    {
      label: t("nav.activity"),
      icon: ChartNoAxesColumn,
      pages: [
        { label: t("nav.duties"), route: dutiesOf(cluster) },
        of("compared", t("compared.title")),
        { label: t("nav.health"), route: { name: "health", cluster } },
        { label: t("logs.title"), route: { name: "logs", slot: null }, also: ["report"] },
      ],
    },
    {
      label: t("nav.keys"),
      icon: KeyRound,
      pages: [
        of("keys", t("nav.keys")),
        of("shares", t("keys.title"), "key-shares"),
        of("slashing", t("nav.slashing")),
      ],
    },
    {
      label: t("nav.settings"),
      icon: Settings,
      pages: [
        { ...setting("node"), also: ["server"] },
        setting("clients"),
        setting("alerts"),
        setting("privacy"),
        { ...setting("general"), also: ["about", "glossary"] },
      ],
    },
  ];
}

/** Tabs of an account in SSV Network, which needs no cluster on this node. */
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

/** Same screen for another cluster; `null` for all clusters. */
export function elsewhere(route: Route, cluster: string | null): Route {
  if (route.name === "health" || route.name === "validators") return { ...route, cluster };
  if (cluster === null) return { name: "clusters" };
  if (route.name === "duties") return { ...route, cluster, duty: null };
  return isClusterRoute(route) && route.name !== "request"
    ? { name: route.name, cluster }
    : { name: "cluster", cluster };
}

/** Cluster of a route; `null` if it has none. Screens that need a cluster use `first`. */
export function clusterOf(route: Route, first: string | null = null): string | null {
  return "cluster" in route ? (route.cluster ?? (needsCluster(route) ? first : null)) : null;
}
