import { t } from "../lib/messages";
import { dutiesOf, href, type Route } from "../lib/router";
import type { App } from "../model/app.svelte";
import { hasPage } from "../model/features";
import { accountPageOf } from "../model/paid-fees";
import { statusForChat } from "../model/share";
import { clusterOf, sections } from "./places";

/** Command of the palette. `also`: text that finds it as well. */
export type PaletteCommand = { id: string; label: string; also?: string; act: () => void };

export function commands(app: App): PaletteCommand[] {
  const { node, preferences, router } = app;
  const cluster = clusterOf(router.route);
  const opens = (id: string, label: string, route: Route): PaletteCommand => ({
    id,
    label,
    act: () => {
      router.go(route);
    },
  });
  const place = (name: string): string => t("palette.goTo", { place: name });
  const setting = (name: string): string => place(`${t("nav.settings")}, ${name}`);
  const chosen = node.chosen(cluster);
  const applies = ({ route }: { route: Route }): boolean =>
    chosen === null || hasPage(chosen, route.name) || accountPageOf(node.view, chosen.id, route.name) !== null;
  const ifApplies = (label: string, route: Route): PaletteCommand[] =>
    applies({ route }) ? [opens(route.name, label, route)] : [];
  const list = sections(cluster, undefined, chosen?.shared !== undefined).flatMap(({ label: section, pages }) =>
    pages
      .filter(applies)
      .map(({ label, route }) => opens(href(route), place(label === section ? label : `${section}, ${label}`), route)),
  );
  for (const { id, name, for_customers: forCustomers } of node.view?.clusters ?? []) {
    // Committees of customers are listed only in a search.
    list.push({ ...opens(id, place(name), { name: "cluster", cluster: id }), ...(forCustomers ? { also: id } : {}) });
  }
  list.push(
    opens("clusters", place(t("header.allClusters")), { name: "clusters" }),
    opens("plan", t("clusters.start"), { name: "plan" }),
    opens("join", t("clusters.join"), { name: "join", link: null }),
    opens("hire", t("hire.title"), { name: "hire", way: "split", question: "operators" }),
    opens("register", t("hire.registerFile"), { name: "register" }),
    opens("fees", place(t("fees.ofSsv")), { name: "fees", account: null }),
    opens("ssv-operator", t("ssvSeat.title"), { name: "ssv-operator" }),
    opens("bring-back", t("restoreBackup.title"), { name: "bring-back" }),
    opens("existing", t("existing.title"), { name: "existing", validator: null, way: null }),
    opens("move-in", t("importCharon.title"), { name: "move-in" }),
    ...ifApplies(t("palette.replace"), { name: "change-keys", cluster }),
    ...ifApplies(t("exit.open"), { name: "exit", cluster }),
    opens("setup", place(t("nav.setup")), { name: "setup", step: "next" }),
    opens("misses", t("palette.misses"), dutiesOf(cluster, { misses: true })),
    opens("watch", t("watch.title"), { name: "compared", cluster }),
    opens("key-shares", place(t("custody.pictures")), { name: "key-shares" }),
    opens("checks", setting(t("checks.title")), { name: "settings", tab: "node" }),
    opens("advanced", setting(t("settings.advanced")), { name: "settings", tab: "node", part: "advanced" }),
    opens("about", setting(t("nav.about")), { name: "about" }),
    opens("glossary", place(t("glossary.title")), { name: "glossary" }),
    opens("report", t("report.open"), { name: "report" }),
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
  // Last, because a few letters can be in many keys.
  for (const { pubkey, index, cluster: of } of app.validators.all) {
    list.push({
      id: pubkey,
      label: t("palette.goTo", { place: t("validator.named", { name: app.validators.nameOf(pubkey) }) }),
      also: `${index ?? ""} ${pubkey}`,
      act: () => {
        router.go({ name: "validators", cluster: of, find: pubkey });
      },
    });
  }
  return list;
}

/** Most results. A cluster can have hundreds of validators. */
const MAX_FOUND = 50;

/** Commands whose label or other text contains every typed word. Validators are listed only in a search. */
export function matching(list: readonly PaletteCommand[], typed: string): PaletteCommand[] {
  const words = typed
    .toLowerCase()
    .split(/\s+/)
    .filter((word) => word !== "");
  if (words.length === 0) return list.filter(({ also }) => also === undefined);
  return list
    .filter(({ label, also = "" }) => words.every((word) => `${label} ${also}`.toLowerCase().includes(word)))
    .slice(0, MAX_FOUND);
}
