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
  void shell.openPage(url).catch(() => app.copy(url, t("outside.addressCopied")));
}

/** Shows a file or folder of the node in the file manager. If that fails, its path is copied. */
export function showFile(app: App, path: string): void {
  void app.backend.app?.showFile(path).catch(() => app.copy(path, t("outside.pathCopied")));
}

/** Opens settings of the system. */
export function openSettings(app: App, settings: SystemSettings): void {
  void app.backend.app?.openSettings(settings).catch((thrown: unknown) => {
    const { message, remedy } = asUiError(thrown);
    app.toasts.show(`${message} ${remedy}`);
  });
}
