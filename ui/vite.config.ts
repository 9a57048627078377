import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

import { svelte } from "@sveltejs/vite-plugin-svelte";
import { defineConfig, type Plugin } from "vite";

const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

const forDevelopment = process.env["VITE_DEV_WS"] === "1";

/** Same policy as in the app's window, so that violations also fail in a browser. */
const policy = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "font-src 'self'",
  `connect-src 'self' ipc: http://ipc.localhost${forDevelopment ? " ws://127.0.0.1:*" : ""}`,
  "base-uri 'none'",
  "form-action 'none'",
  "object-src 'none'",
].join("; ");

/** Only for builds: the development server needs inline styles for its updates. */
function contentSecurityPolicy(): Plugin {
  return {
    name: "content-security-policy",
    apply: "build",
    transformIndexHtml: () => [
      { tag: "meta", attrs: { "http-equiv": "Content-Security-Policy", content: policy }, injectTo: "head-prepend" },
    ],
  };
}

/** The first drawing of the page has the app's icon. It waits for the script, which sets the chosen theme. */
function firstDrawing(): Plugin {
  const icon = readFileSync(here("../src-tauri/icons/icon.svg"), "utf8");
  return {
    name: "first-drawing",
    transformIndexHtml: (html) =>
      html.replace("<!-- icon -->", icon).replace('<script type="module"', '$& blocking="render"'),
  };
}

/** Hearth's version, which only the workspace's Cargo.toml states. */
function workspaceVersion(): string {
  const version = /^version = "(.+)"/m.exec(readFileSync(here("../Cargo.toml"), "utf8"))?.[1];
  if (version === undefined) throw new Error("Cargo.toml has no version");
  return version;
}

/** The few texts of the node that the app shows too. The others stay out of the bundle. */
function commonTexts(): Record<string, string> {
  const texts = JSON.parse(readFileSync(here("messages/en.node.json"), "utf8")) as Record<string, string>;
  return Object.fromEntries(Object.entries(texts).filter(([key]) => key.startsWith("common.")));
}

export default defineConfig({
  plugins: [svelte(), contentSecurityPolicy(), firstDrawing()],
  // Relative, because the window has its own URL scheme.
  base: "./",
  define: {
    __APP_VERSION__: JSON.stringify(workspaceVersion()),
    __COMMON_TEXTS__: JSON.stringify(commonTexts()),
    // Constants of the build, so that a shipped build contains neither the fake nor the development socket.
    __FAKE__: JSON.stringify(process.env["VITE_FAKE"] === "1"),
    __DEV_WS__: JSON.stringify(forDevelopment),
  },
  resolve: {
    alias: {
      $api: here("../crates/services/api/bindings/api.ts"),
      $messages: here("messages/en.json"),
      $slashings: here("messages/en.slashings.json"),
    },
  },
  build: { target: ["es2023", "safari17.5", "chrome120"], assetsInlineLimit: 0, modulePreload: { polyfill: false } },
  server: {
    fs: {
      allow: [
        here("."),
        here("../crates/services/api/bindings"),
        here("../crates/obol/obol/src/cluster"),
        here("../crates/core/files/src/passphrase"),
      ],
    },
  },
});
