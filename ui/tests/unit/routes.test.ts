import { expect, test } from "vitest";

import { SCENARIOS } from "../../src/backend/fake/scenarios";
import { HIRE_QUESTIONS, href, parseRoute, SETTINGS_TABS, type Route } from "../../src/lib/router";
import { resumed } from "../../src/screens/hire/resume";
import { SETUP_PAGES } from "../../src/screens/setup/path";
import { isAt, sections } from "../../src/shell/places";
import { SCREENS } from "../browser/routes";

/** All routes. A missing one does not compile. */
const ROUTES: Record<Route["name"], true> = {
  home: true,
  clusters: true,
  cluster: true,
  duties: true,
  compared: true,
  charter: true,
  health: true,
  start: true,
  setup: true,
  keys: true,
  "change-keys": true,
  "split-key": true,
  slashing: true,
  exit: true,
  manage: true,
  diversity: true,
  drills: true,
  settings: true,
  about: true,
  server: true,
  logs: true,
  ready: true,
  report: true,
  glossary: true,
  "key-shares": true,
  validators: true,
  stake: true,
  join: true,
  plan: true,
  definition: true,
  deposit: true,
  forming: true,
  committee: true,
  "committee-plan": true,
  "bring-back": true,
  "move-in": true,
  existing: true,
  ssv: true,
  fees: true,
  hire: true,
  register: true,
  "ssv-operator": true,
  addresses: true,
  earnings: true,
  operators: true,
  request: true,
  shares: true,
  "not-found": true,
};

const shown = SCREENS.map(({ at }) => parseRoute(at));

test("the browser tests open every screen", () => {
  const names = new Set<string>(shown.map(({ name }) => name));
  expect(Object.keys(ROUTES).filter((name) => !names.has(name))).toEqual([]);
  const tabs = new Set<string>(shown.flatMap((route) => (route.name === "settings" ? [route.tab] : [])));
  expect(SETTINGS_TABS.filter((tab) => !tabs.has(tab))).toEqual([]);
  const steps = new Set<string>(shown.flatMap((route) => (route.name === "setup" ? [route.step] : [])));
  expect(SETUP_PAGES.filter((step) => !steps.has(step))).toEqual([]);
  const pages = new Set(shown.flatMap((route) => (route.name === "hire" ? [route.question] : [])));
  expect(HIRE_QUESTIONS.filter((page) => !pages.has(page))).toEqual([]);
});

test.each([
  ["#/ssv/watch", "#/fees"],
  [`#/ssv/watch/0x${"a".repeat(40)}`, `#/fees/0x${"a".repeat(40)}`],
  ["#/ssv/shares", "#/register"],
  ["#/ssv/register", "#/register"],
])("the older link %s opens %s", (link, place) => {
  expect(href(parseRoute(link))).toBe(place);
});

test.each([
  ["", "", "#/hire/create/operators"],
  ["operators", "existing", "#/hire/split/operators"],
  ["keys", "existing", "#/hire/split/keys"],
  ["keys", "new", "#/hire/create/keys"],
  ["shares", "new", "#/register"],
  ["watch", "new", "#/fees"],
])("a draft at the page %j with the way %j opens %s", (page, way, place) => {
  expect(href(resumed({ page, way }))).toBe(place);
});

test("no entry of the menu has more than five tabs", () => {
  expect(sections(null).filter(({ pages }) => pages.length > 5)).toEqual([]);
});

test.each([
  ["#/settings", "General"],
  ["#/settings/general", "General"],
  ["#/about", "General"],
  ["#/settings/node", "Node"],
  ["#/settings/checks", "Node"],
  ["#/settings/advanced", "Node"],
  ["#/settings/clients", "Ethereum clients"],
  ["#/settings/alerts", "Alerts"],
  ["#/settings/privacy", "Privacy"],
  ["#/addresses", "Addresses"],
  ["#/slashing", "Slashing protection"],
])("the link %s opens the tab %s", (link, tab) => {
  const tabs = sections(null).flatMap(({ pages }) => pages.filter((page) => isAt(parseRoute(link), page)));
  expect(tabs.map(({ label }) => label)).toEqual([tab]);
});

test("every screen of the browser tests has its own name and a known scenario", () => {
  const names = SCREENS.map(({ name }) => name);
  expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([]);
  expect(
    SCREENS.flatMap(({ scenario }) => scenario?.replace(/^(demo|nodes|own|rehearsal|server):/, "") ?? []).filter(
      (scenario) => !(scenario in SCENARIOS),
    ),
  ).toEqual([]);
});
