import type { SystemSettings } from "../backend/backend";
import { asUiError } from "../backend/errors";
import { t } from "../lib/messages";
import type { App } from "./app.svelte";

/**
 * Follows a link to a web page. The app's window shows no other pages, so there the system's browser opens it. If that fails, the address
 * is copied.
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
    // A server chooses some addresses, and the app may have refused this one.
    if (app.server.isUsed) app.toasts.show(t("server.noPage"));
    else void app.copy(url, t("outside.addressCopied"));
  });
}

/** Shows a file or folder of the node in the file manager. If that fails, its path is copied. */
export function showFile(app: App, path: string): void {
  void app.backend.app?.showFile(path).catch(() => app.copy(path, t("outside.pathCopied")));
}

/** Tells where a file of the server was saved, or why it was not. */
export async function reportSaved(app: App, saving: Promise<string | null>): Promise<void> {
  try {
    const path = await saving;
    if (path !== null) app.toasts.show(t("server.saved", { path }));
  } catch (thrown) {
    const { message, remedy, details } = asUiError(thrown);
    app.toasts.show(`${message} ${details ?? remedy}`);
  }
}

/** Opens settings of the system. */
export function openSettings(app: App, settings: SystemSettings): void {
  void app.backend.app?.openSettings(settings).catch((thrown: unknown) => {
    const { message, remedy } = asUiError(thrown);
    app.toasts.show(`${message} ${remedy}`);
  });
}
