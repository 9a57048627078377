// Actions that reach outside the app: the system's browser, file manager and settings.

import type { ManualPage, SystemSettings } from "../backend/backend";
import { asUiError } from "../backend/errors";
import { t } from "../lib/messages";
import type { App } from "./app.svelte";

/**
 * Handles a click on a web link. The desktop app can't show other pages, so it opens the system's browser. If that
 * fails, the URL is copied to the clipboard, unless the node runs on a server.
 */
export function followLink(app: App, event: Event, url: string): void {
  const shell = app.backend.app;
  if (shell === null) return;
  event.preventDefault();
  if (app.practice !== null) {
    app.toasts.show(t("demo.noPages"));
    return;
  }
  void shell.openPage(url).catch(() => {
    // Some URLs come from the server, and the app may have refused this one on purpose, so don't copy it.
    if (app.server.isUsed) app.toasts.show(t("server.noPage"));
    else void app.copy(url, t("outside.addressCopied"));
  });
}

/** Shows a file or folder of the node in the file manager. If that fails, its path is copied. */
export function showFile(app: App, path: string): void {
  void app.backend.app?.showFile(path).catch(() => app.copy(path, t("outside.pathCopied")));
}

/** Waits for a download from the server, and shows a toast with its path or with the error. */
export async function reportSaved(app: App, saving: Promise<string | null>): Promise<void> {
  try {
    const path = await saving;
    if (path !== null) app.toasts.show(t("server.saved", { path }));
  } catch (thrown) {
    const { message, remedy, details } = asUiError(thrown);
    app.toasts.show(`${message} ${details ?? remedy}`);
  }
}

/** Opens a page of the OS settings, and shows a toast if that fails. */
export function openSettings(app: App, settings: SystemSettings): void {
  reportFailure(app, app.backend.app?.openSettings(settings));
}

/** Opens a page of the manual in the system's browser, and shows a toast if that fails. */
export function openManual(app: App, page: ManualPage): void {
  reportFailure(app, app.backend.app?.openManual(page));
}

function reportFailure(app: App, opening: Promise<void> | undefined): void {
  void opening?.catch((thrown: unknown) => {
    const { message, remedy } = asUiError(thrown);
    app.toasts.show(`${message} ${remedy}`);
  });
}
