import { href, parseRoute, type Route } from "../lib/router";

/** Current route. It is stored in the address, so that Back works. */
export class Router {
  #route = $state.raw<Route>(parseRoute(""));

  readonly route = $derived(this.#route);

  constructor(readonly window: Window) {
    this.#route = parseRoute(window.location.hash);
  }

  follow(): () => void {
    const read = (): void => {
      this.#route = parseRoute(this.window.location.hash);
    };
    this.window.addEventListener("hashchange", read);
    return () => {
      this.window.removeEventListener("hashchange", read);
    };
  }

  go(route: Route): void {
    // The address does not change for a second click, which has to open its part of the settings again.
    if (route.name === "settings" && this.window.location.hash === href(route)) this.#route = { ...route };
    this.window.location.hash = href(route);
  }

  /** Changes the route without a step for Back, for details on the same screen. */
  replace(route: Route): void {
    this.window.history.replaceState(null, "", href(route));
    this.#route = route;
  }
}
