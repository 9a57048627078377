// Converts between routes and URL fragments such as `#/clusters/ID/duties`. `parseRoute` and `href` are inverses of
// each other.

import type { DutyKind } from "$api";

/** A screen of the app, with its parameters. */
export type Route =
  | { name: "home" }
  | { name: "clusters" }
  | { name: "cluster"; cluster: string }
  | DutiesRoute
  | ClusterRoute
  | { name: "health"; cluster: string | null }
  | { name: "start"; question: StartQuestion }
  | { name: "setup"; step: string }
  | { name: "settings"; tab: SettingsTab; part?: SettingsPart }
  | { name: "ready" }
  | { name: "about" }
  | { name: "logs"; slot: string | null }
  | { name: "report" }
  | { name: "server"; adds?: true }
  | { name: "glossary" }
  | { name: "key-shares" }
  | ValidatorsRoute
  | { name: "stake"; validator: string }
  | { name: "join"; link: string | null }
  | { name: "plan" }
  | ExistingRoute
  | { name: "definition" }
  | { name: "forming" }
  | { name: "committee-plan" }
  | { name: "committee" }
  | { name: "bring-back" }
  | { name: "move-in" }
  | { name: "ssv-operator" }
  | FeesRoute
  | HireRoute
  | { name: "register" }
  | { name: "ssv"; page: "operators" | "keys" | null }
  | { name: "not-found"; path: string };

/** The pages that belong to a cluster. If the URL doesn't name a cluster, they show the default one. */
const CLUSTER_PAGES = [
  "addresses",
  "change-keys",
  "charter",
  "compared",
  "deposit",
  "diversity",
  "drills",
  "earnings",
  "exit",
  "keys",
  "manage",
  "operators",
  "request",
  "shares",
  "slashing",
  "split-key",
] as const;
type ClusterPage = (typeof CLUSTER_PAGES)[number];

/** A page of a cluster. `operator` is the number of the operator that the page is about, if any. */
export type ClusterRoute = {
  [Page in ClusterPage]: { name: Page; cluster: string | null; operator?: number };
}[ClusterPage];

/** Whether a route is one of the `CLUSTER_PAGES`. */
export function isClusterRoute(route: Route): route is ClusterRoute {
  return clusterPage(route.name) !== undefined;
}

function clusterPage(name: string | undefined): ClusterPage | undefined {
  return CLUSTER_PAGES.find((known) => known === name);
}

/** The timeline of duties. */
export type DutiesRoute = {
  name: "duties";
  cluster: string | null;
  /** Duty whose details are open. */
  duty: DutyPlace | null;
  /** Whether to show only missed duties. */
  misses: boolean;
  /** If set, the timeline shows the duties before this slot instead of the latest ones. */
  before: string | null;
};

/** List of validators. `find`: text to search for. */
export type ValidatorsRoute = { name: "validators"; cluster: string | null; find: string };

/**
 * The screen for moving an existing validator into a cluster. `way` is the method that the user has chosen, once
 * they've gone on to plan the cluster. `page` is the step before the validator, or the one after a split's keystores.
 */
export type ExistingRoute = {
  name: "existing";
  validator: string | null;
  way: "consolidate" | "split" | null;
  page?: "beacon" | "plan";
};

/** The questions that the user answers after choosing **Start**. */
const START_QUESTIONS = ["what", "you", "who", "existing"] as const;
export type StartQuestion = (typeof START_QUESTIONS)[number];

/** Start of every invitation link. */
export const INVITATION = "hearth://join/";

/** Returns the route to a cluster's latest duties, unfiltered. `rest` overrides these defaults. */
export function dutiesOf(cluster: string | null, rest: Partial<DutiesRoute> = {}): DutiesRoute {
  return { name: "duties", cluster, duty: null, misses: false, before: null, ...rest };
}

/** Identifies a duty in a URL. */
export type DutyPlace = { slot: string; kind: DutyKind };

export const SETTINGS_TABS = ["node", "clients", "alerts", "privacy", "general"] as const;
export type SettingsTab = (typeof SETTINGS_TABS)[number];

/** The collapsible sections of the settings that a link can expand. */
const SETTINGS_PARTS = [
  "beacons",
  "name",
  "running",
  "reach",
  "advanced",
  "disclosure",
  "hosts",
  "explain",
  "obol-api",
] as const;
export type SettingsPart = (typeof SETTINGS_PARTS)[number];

/**
 * The pages of an SSV owner account, besides its fees. If this node is one of the committee's operators, they also
 * appear as pages of that cluster.
 */
export const ACCOUNT_PAGES = ["operators", "recipient", "exit"] as const;
export type AccountPage = (typeof ACCOUNT_PAGES)[number];

/**
 * The screen for validators that professional SSV operators run. `account` is the owner's address or a validator's
 * public key, or `null` for the user's own validators.
 */
export type FeesRoute = { name: "fees"; account: string | null; page?: AccountPage };

/** Whether a text is a valid `account` for a `FeesRoute`: an address or a validator's public key. */
export function isSubject(text: string): boolean {
  return /^0x([\da-f]{40}|[\da-f]{96})$/i.test(text);
}

/** The steps of hiring professional operators, in order. They end with the key shares for those operators. */
export const HIRE_QUESTIONS = ["operators", "keys", "shares"] as const;
export type HireRoute = { name: "hire"; way: "split" | "create"; question: (typeof HIRE_QUESTIONS)[number] };

/** This is a record rather than a list, so that the compiler notices a missing kind. */
const DUTY_KINDS: Record<DutyKind, true> = {
  proposer: true,
  attester: true,
  signature: true,
  exit: true,
  builder_registration: true,
  randao: true,
  prepare_aggregator: true,
  aggregator: true,
  sync_message: true,
  prepare_sync_contribution: true,
  sync_contribution: true,
  info_sync: true,
  payload: true,
  payload_vote: true,
  proposer_preferences: true,
  builder_auth: true,
};

/** Parses a URL fragment. Anything unrecognized becomes `not-found`. */
export function parseRoute(hash: string): Route {
  const [path = "", query = ""] = hash.replace(/^#/, "").split("?", 2);
  const parts = path.split("/").filter((part) => part !== "");
  const params = new URLSearchParams(query);
  const [first, second, third, fourth] = parts.map(decode);

  // A cluster's page is at `#/clusters/ID/PAGE`, or at `#/PAGE` for the default cluster.
  const page = clusterPage(first === "clusters" ? third : first);
  const operatorParam = /^\d{1,3}$/.test(params.get("operator") ?? "")
    ? { operator: Number(params.get("operator")) }
    : {};

  // A case that ends in `break` didn't match, and leads to `not-found`.
  switch (first) {
    case undefined:
      return { name: "home" };
    case "clusters":
      if (second === undefined) return { name: "clusters" };
      if (third === undefined) return { name: "cluster", cluster: second };
      if (third === "duties") return parseDutiesRoute(second, params);
      if (third === "health") return { name: third, cluster: second };
      if (page !== undefined) return { name: page, cluster: second, ...operatorParam };
      if (third === "validators") return { name: "validators", cluster: second, find: params.get("find") ?? "" };
      break;
    case "duties":
      return parseDutiesRoute(null, params);
    case "logs":
      if (second === undefined) return { name: "logs", slot: slotParam(params, "slot") };
      break;
    case "validators":
      if (second === undefined) return { name: "validators", cluster: null, find: params.get("find") ?? "" };
      break;
    case "stake":
      if (second !== undefined && third === undefined && /^(\d{1,19}|0x[\da-f]{96})$/i.test(second))
        return { name: "stake", validator: second };
      break;
    case "existing":
      if (second === undefined) return { name: first, validator: null, way: null };
      if (second === "beacon") return { name: first, validator: null, way: null, page: second };
      if (!/^\d{1,19}$/.test(second)) break;
      if (third === "split" && fourth === "plan") return { name: first, validator: second, way: third, page: fourth };
      if (third === undefined || third === "consolidate" || third === "split")
        return { name: first, validator: second, way: third ?? null };
      break;
    case "alerts":
      return { name: "health", cluster: null };
    case "setup":
      return { name: "setup", step: second ?? "next" };
    case "start":
      return { name: "start", question: START_QUESTIONS.find((known) => known === second) ?? "what" };
    case "about":
    case "ready":
    case "report":
    case "glossary":
    case "key-shares":
    case "plan":
    case "definition":
    case "forming":
    case "committee-plan":
    case "committee":
    case "bring-back":
    case "move-in":
    case "register":
    case "ssv-operator":
      if (second === undefined) return { name: first };
      break;
    case "server":
      if (second === undefined) return { name: first };
      if (second === "add") return { name: first, adds: true };
      break;
    case "join":
      if (second === undefined) return { name: "join", link: null };
      if (third !== undefined) return { name: "join", link: `${INVITATION}${second}/${third}` };
      break;
    case "fees": {
      const tab = ACCOUNT_PAGES.find((known) => known === params.get("page"));
      if (second === undefined || isSubject(second))
        return { name: first, account: second ?? null, ...(tab && { page: tab }) };
      break;
    }
    case "hire": {
      const question = HIRE_QUESTIONS.find((known) => known === (third ?? "operators"));
      if ((second === "split" || second === "create") && question !== undefined)
        return { name: first, way: second, question };
      break;
    }
    case "ssv":
      // URLs from earlier versions. For those that stay `ssv` routes, the user's saved draft decides where they lead.
      if (second === "watch") return { name: "fees", account: third !== undefined && isSubject(third) ? third : null };
      if (second === "shares" || second === "register") return { name: "register" };
      if (second === undefined || second === "operators" || second === "keys")
        return { name: first, page: second ?? null };
      break;
    case "settings": {
      // URLs from earlier versions lead to the page that has their content now.
      if (second === "security") return { name: "shares", cluster: null };
      if (second === "checks") return { name: "settings", tab: "node" };
      if (second === "advanced") return { name: "settings", tab: "node", part: second };
      const part = SETTINGS_PARTS.find((known) => known === third);
      const tab = SETTINGS_TABS.find((known) => known === (second ?? "general"));
      if (tab !== undefined) return { name: "settings", tab, ...(part && { part }) };
      break;
    }
    default:
      if (page !== undefined && second === undefined) return { name: page, cluster: null, ...operatorParam };
  }
  return { name: "not-found", path };
}

function parseDutiesRoute(cluster: string | null, params: URLSearchParams): Route {
  const [slot, before, kind] = [slotParam(params, "slot"), slotParam(params, "before"), params.get("kind")];
  const duty = slot !== null && kind !== null && isDutyKind(kind) ? { slot, kind } : null;
  return dutiesOf(cluster, { duty, misses: params.has("misses"), before });
}

function slotParam(params: URLSearchParams, name: string): string | null {
  const slot = params.get(name);
  return slot !== null && /^\d{1,19}$/.test(slot) ? slot : null;
}

function isDutyKind(text: string): text is DutyKind {
  return Object.hasOwn(DUTY_KINDS, text);
}

function decode(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** Returns the URL fragment for a route. This is the inverse of `parseRoute`. */
export function href(route: Route): string {
  const encode = encodeURIComponent;
  if (isClusterRoute(route)) {
    const page = route.operator === undefined ? route.name : `${route.name}?operator=${route.operator}`;
    return route.cluster === null ? `#/${page}` : `#/clusters/${encode(route.cluster)}/${page}`;
  }
  switch (route.name) {
    case "home":
      return "#/";
    case "clusters":
      return "#/clusters";
    case "cluster":
      return `#/clusters/${encode(route.cluster)}`;
    case "duties": {
      const params = new URLSearchParams();
      if (route.duty !== null) {
        params.set("slot", route.duty.slot);
        params.set("kind", route.duty.kind);
      }
      if (route.misses) params.set("misses", "");
      if (route.before !== null) params.set("before", route.before);
      const query = params.size > 0 ? `?${params}` : "";
      return route.cluster === null ? `#/duties${query}` : `#/clusters/${encode(route.cluster)}/duties${query}`;
    }
    case "health":
      return route.cluster === null ? "#/alerts" : `#/clusters/${encode(route.cluster)}/health`;
    case "logs":
      return route.slot === null ? "#/logs" : `#/logs?slot=${encode(route.slot)}`;
    case "validators": {
      const query = route.find === "" ? "" : `?find=${encode(route.find)}`;
      return route.cluster === null ? `#/validators${query}` : `#/clusters/${encode(route.cluster)}/validators${query}`;
    }
    case "stake":
      return `#/stake/${encode(route.validator)}`;
    case "existing":
      return ["#/existing", route.validator, route.way, route.page ?? null].filter((part) => part !== null).join("/");
    case "setup":
      return `#/setup/${encode(route.step)}`;
    case "start":
      return `#/start/${route.question}`;
    case "settings":
      return route.part === undefined ? `#/settings/${route.tab}` : `#/settings/${route.tab}/${route.part}`;
    case "fees": {
      const query = route.page === undefined ? "" : `?page=${route.page}`;
      return route.account === null ? `#/fees${query}` : `#/fees/${route.account}${query}`;
    }
    case "hire":
      return `#/hire/${route.way}/${route.question}`;
    case "ssv":
      return route.page === null ? "#/ssv" : `#/ssv/${route.page}`;
    case "join":
      return route.link === null ? "#/join" : `#/join/${route.link.slice(INVITATION.length)}`;
    case "server":
      return route.adds ? "#/server/add" : "#/server";
    case "not-found":
      return `#/${route.path.replace(/^\//, "")}`;
    default:
      return `#/${route.name}`;
  }
}
