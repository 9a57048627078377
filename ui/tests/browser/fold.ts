import type { Window } from "./window";

/** Most words on the home page of a cluster, without figures and the names of operators. */
const MAX_WORDS = 50;

/**
 * Faults of a screen in a window of the default size: its heading, its answer or its main button needs scrolling, or a table is cut off. The
 * home page of a cluster needs no scrolling at all, and has few words.
 */
export async function foldFaults({ page }: Window, answer: string | undefined): Promise<string[]> {
  // A locator takes several messages to the browser, so only the answer has one.
  const ofAnswer = answer === undefined ? null : await page.locator("main").locator(answer).first().elementHandle();
  const main = await page.evaluateHandle(() => document.querySelector("main") as HTMLElement);
  const [low, hidden, { isHome, overflow, words, cut }] = await Promise.all([
    main.evaluate(lowParts, ofAnswer),
    main.evaluate(hiddenParts),
    main.evaluate(measure),
  ]);
  await Promise.all([main.dispose(), ofAnswer?.dispose()]);
  return [
    ...low,
    ...hidden,
    ...cut.map((table) => `cut off: ${table}`),
    ...(isHome && overflow > 0 ? [`Home scrolls by ${overflow} pixels`] : []),
    ...(isHome && words.length > MAX_WORDS ? [`Home has ${words.length} words: ${words.join(" ")}`] : []),
  ];
}

/** Runs in the page. Finds a heading, an answer or a main button that ends below the window. */
function lowParts(main: HTMLElement, answer: Element | null): string[] {
  const firstShown = (selector: string): Element | undefined =>
    [...main.querySelectorAll(selector)].find((part) => part.checkVisibility({ visibilityProperty: true }));
  const first = [main.querySelector(".head"), firstShown("button.first"), firstShown("button[type=submit]")];
  const found = first.flatMap((part) => part ?? []);
  // A button that sends a form is the main one only if there is no other, and no answer.
  const parts = answer === null ? found.slice(0, 2) : [...found.slice(0, 1), answer];
  return parts.flatMap((part) => {
    const bottom = Math.round(part.getBoundingClientRect().bottom);
    return bottom > innerHeight ? [`ends at ${bottom}: ${part.textContent.trim().slice(0, 40)}`] : [];
  });
}

/** Runs in the page. Finds a second main button, and a main button, a required field, the operators' risks or the ring's count that is out of view or covered. */
function hiddenParts(main: HTMLElement): string[] {
  const shown = (selector: string): Element[] =>
    [...main.querySelectorAll(selector)].filter((part) => part.checkVisibility());
  const name = (part: Element): string =>
    ((part instanceof HTMLInputElement ? part.labels?.[0] : part)?.textContent ?? "").trim();
  const isHidden = (part: Element): boolean => {
    const { left, right, top, bottom } = part.getBoundingClientRect();
    return [top + 2, bottom - 2].some((y) => !part.contains(document.elementFromPoint((left + right) / 2, y)));
  };
  const buttons = shown("button.first");
  const needed = [...buttons, ...shown(":required, .risks:not(details *), .online")];
  return [
    ...(buttons.length > 1 ? [`several main buttons: ${buttons.map(name).join(", ")}`] : []),
    ...needed.filter(isHidden).map((part) => `hidden: ${name(part)}`),
  ];
}

/** Runs in the page. */
function measure(main: HTMLElement): { isHome: boolean; overflow: number; words: string[]; cut: string[] } {
  const words: string[] = [];
  const nodes = document.createTreeWalker(main, NodeFilter.SHOW_TEXT);
  while (nodes.nextNode() !== null) {
    if (nodes.currentNode.parentElement?.closest(".aside, .name, .initial") !== null) continue;
    words.push(...(nodes.currentNode.nodeValue ?? "").split(/\s+/).filter((word) => /\p{L}/u.test(word)));
  }
  const tables = [...main.querySelectorAll("[role=group]:has(table)")].filter(
    (table) => table.scrollWidth > table.clientWidth + 1,
  );
  return {
    isHome: main.querySelector("a[data-seat]") !== null,
    overflow: main.scrollHeight - main.clientHeight,
    words,
    cut: tables.map((table) => table.getAttribute("aria-label") ?? ""),
  };
}
