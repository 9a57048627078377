import type { AlertKind, Measured } from "$api";

import type { SystemSettings } from "../../backend/backend";
import { t } from "../../lib/messages";
import type { Route } from "../../lib/router";

/** Page on which the user can fix what a check found; `null` if there is none. */
export function fixFor(measured: Measured): { label: string; route: Route } | null {
  switch (measured.check) {
    case "beacon_node":
      return { label: t("checks.fixBeacon"), route: { name: "setup", step: "clients" } };
    case "reachability":
      return { label: t("checks.fixReach"), route: { name: "settings", tab: "node", part: "reach" } };
    case "reboot":
      // In these cases, the service is on already.
      return ["at_boot", "after_unlock", "without_key"].includes(measured.starts)
        ? null
        : { label: t("checks.fixReboot"), route: { name: "settings", tab: "node", part: "running" } };
    case "sleep":
      return measured.awake.kind === "turned_off"
        ? { label: t("awake.title"), route: { name: "settings", tab: "node", part: "running" } }
        : null;
    case "clock":
      return measured.source === "nobody"
        ? { label: t("checks.fixClock"), route: { name: "settings", tab: "privacy", part: "hosts" } }
        : null;
    default:
      return null;
  }
}

/** Settings of the system that fix what a check found; `null` if there are none. */
export function settingsFor(measured: Measured): SystemSettings | null {
  switch (measured.check) {
    case "clock":
      return measured.source === "nobody" ? null : "clock";
    case "sleep":
      return "sleep";
    case "memory":
      return "memory";
    case "power":
      return "power";
    case "disk":
      return "storage";
    default:
      return null;
  }
}

/** Settings of the system that end an alert; `null` if there are none. */
export function settingsAgainst(kind: AlertKind): SystemSettings | null {
  switch (kind.code) {
    case "clock_off":
      return "clock";
    case "disk_low":
    case "clients_disk":
      return "storage";
    case "on_battery":
      return "power";
    case "node_away":
      return kind.asleep ? "sleep" : null;
    default:
      return null;
  }
}
