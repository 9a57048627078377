import "./styles/base.css";

import { mount, unmount } from "svelte";

import { chooseBackend } from "./backend/choose";
import NoBackend from "./shell/NoBackend.svelte";
import Shell from "./shell/Shell.svelte";
import { App } from "./model/app.svelte";

/** Not awaited at the top level: the loaded modules share code with this file, which would be a deadlock. */
async function start(target: HTMLElement): Promise<void> {
  const chosen = await chooseBackend();
  const practice = (await chosen?.backend.app?.info())?.practice ?? null;
  const shown =
    chosen === null
      ? mount(NoBackend, { target })
      : mount(Shell, { target, props: { app: new App(chosen.backend, chosen.clock, window, practice) } });
  if (__FAKE__) {
    window.reopenHearth = async (address, keepsStorage = false) => {
      await unmount(shown);
      if (!keepsStorage) localStorage.clear();
      history.replaceState(null, "", address);
      await start(target);
    };
  }
}

const target = document.getElementById("app");
if (target !== null) void start(target);
