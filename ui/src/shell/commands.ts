// The entries of the command palette, and the search over them.

import { t } from "../lib/messages";
import { dutiesOf, href, type Route } from "../lib/router";
import type { App } from "../model/app.svelte";
import { offersPage } from "../model/features";
import { statusForChat } from "../model/share";
import { keywordsOf, SETTINGS_CARDS } from "./keywords";
import { clusterOf, sections } from "./places";

/**
 * An entry in the palette. `keywords` and `also` are extra text to search in. An entry that has `also` is hidden until
 * the user types.
 */
export type PaletteCommand = { id: string; label: string; keywords?: string; also?: string; act: () => void };

/** Lists every entry, for the cluster that's currently shown. */
export function commands(app: App): PaletteCommand[] {
  const { node, preferences, router } = app;
  const cluster = clusterOf(router.route);

  const link = (id: string, label: string, route: Route): PaletteCommand => ({
    id,
    label,
    keywords: keywordsOf(route),
    act: () => {
      router.go(route);
    },
  });
  const goToLabel = (name: string): string => t("palette.goTo", { place: name });
  const settingLabel = (name: string): string => goToLabel(`${t("nav.settings")}, ${name}`);

  const chosen = node.chosen(cluster);
  const isAvailable = ({ route }: { route: Route }): boolean =>
    chosen === null || offersPage(node.view, chosen, route.name);
  const linkIfAvailable = (label: string, route: Route): PaletteCommand[] =>
    isAvailable({ route }) ? [link(route.name, label, route)] : [];

  // Start with the pages of the sidebar, and one entry per cluster.
  const list = sections(cluster, undefined, chosen?.shared !== undefined).flatMap(({ label: section, pages }) =>
    pages
      .filter(isAvailable)
      .map(({ label, route }) =>
        link(href(route), goToLabel(label === section ? label : `${section}, ${label}`), route),
      ),
  );
  for (const { id, name, for_customers: forCustomers } of node.view?.clusters ?? []) {
    // Setting `also` hides the SSV committees of customers until the user searches.
    list.push({
      ...link(id, goToLabel(name), { name: "cluster", cluster: id }),
      ...(forCustomers ? { also: id } : {}),
    });
  }

  // Then add the pages that have no tab, and the actions.
  list.push(
    link("clusters", goToLabel(t("header.allClusters")), { name: "clusters" }),
    link("plan", t("clusters.start"), { name: "plan" }),
    link("join", t("clusters.join"), { name: "join", link: null }),
    link("hire", t("hire.title"), { name: "hire", way: "split", question: "operators" }),
    link("register", t("hire.registerFile"), { name: "register" }),
    link("fees", goToLabel(t("fees.ofSsv")), { name: "fees", account: null }),
    link("ssv-operator", t("ssvSeat.title"), { name: "ssv-operator" }),
    link("bring-back", t("restoreBackup.title"), { name: "bring-back" }),
    link("existing", t("existing.title"), { name: "existing", validator: null, way: null }),
    link("move-in", t("importCharon.title"), { name: "move-in" }),
    ...linkIfAvailable(t("palette.replace"), { name: "change-keys", cluster }),
    ...linkIfAvailable(t("exit.open"), { name: "exit", cluster }),
    link("setup", goToLabel(t("nav.setup")), { name: "setup", step: "next" }),
    link("misses", t("palette.misses"), dutiesOf(cluster, { misses: true })),
    link("watch", t("watch.title"), { name: "compared", cluster }),
    link("key-shares", goToLabel(t("custody.pictures")), { name: "key-shares" }),
    link("checks", settingLabel(t("checks.title")), { name: "settings", tab: "node" }),
    link("advanced", settingLabel(t("settings.advanced")), { name: "settings", tab: "node", part: "advanced" }),
    link("about", settingLabel(t("nav.about")), { name: "about" }),
    link("glossary", goToLabel(t("glossary.title")), { name: "glossary" }),
    link("report", t("report.open"), { name: "report" }),
    {
      id: "chat",
      label: t("palette.copyStatus"),
      act: () => {
        const shown = cluster === null ? null : node.cluster(cluster);
        const health = shown === null ? node.health : node.healthOf(shown);
        void app.copy(statusForChat(shown, health, node.view?.at_ms ?? node.nowMs), t("copy.status"));
      },
    },
    {
      id: "light",
      label: t("palette.light"),
      act: () => {
        preferences.theme = "light";
      },
    },
    {
      id: "dark",
      label: t("palette.dark"),
      act: () => {
        preferences.theme = "dark";
      },
    },
    {
      id: "technical",
      label: preferences.technical ? t("palette.technicalOff") : t("palette.technicalOn"),
      act: () => {
        preferences.technical = !preferences.technical;
      },
    },
    {
      id: "stop",
      label: t("stop.open"),
      act: () => {
        app.dialog = "stop";
      },
    },
  );

  if (app.server.shell !== null) list.push(link("server", t("server.connect"), { name: "server" }));
  for (const { title, keywords, ...place } of SETTINGS_CARDS) {
    const entry = link(title, settingLabel(t(title)), { name: "settings", ...place });
    list.push({ ...entry, keywords: t(keywords), also: "" });
  }

  // Validators come last, because a short search text matches many public keys by chance.
  for (const { pubkey, index, cluster: clusterId } of app.validators.all) {
    list.push({
      id: pubkey,
      label: t("palette.goTo", { place: t("validator.named", { name: app.validators.nameOf(pubkey) }) }),
      also: `${index ?? ""} ${pubkey}`,
      act: () => {
        router.go({ name: "validators", cluster: clusterId, find: pubkey });
      },
    });
  }
  return list;
}

/** The maximum number of search results. A cluster can have hundreds of validators. */
const MAX_RESULTS = 50;

/**
 * Returns the entries that contain every typed word, with those that do so in their label first. An empty search lists
 * those without `also`.
 */
export function matching(list: readonly PaletteCommand[], typed: string): PaletteCommand[] {
  const words = typed
    .toLowerCase()
    .split(/\s+/)
    .filter((word) => word !== "");
  if (words.length === 0) return list.filter(({ also }) => also === undefined);

  const hasAllWords = (text: string): boolean => words.every((word) => text.toLowerCase().includes(word));
  const found = list.filter(({ label, keywords = "", also = "" }) => hasAllWords(`${label} ${keywords} ${also}`));
  const byLabel = found.filter(({ label }) => hasAllWords(label));
  return [...byLabel, ...found.filter(({ label }) => !hasAllWords(label))].slice(0, MAX_RESULTS);
}
