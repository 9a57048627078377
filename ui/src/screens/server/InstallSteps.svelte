<script lang="ts">
  import type { AppInfo } from "../../backend/backend";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import ManualLink from "../ManualLink.svelte";
  import CommandBox from "./CommandBox.svelte";
  import { copyCommand } from "./ssh";

  /** Explains how to install this app's version of Hearth on the server. `destination` is its `[user@]host[:port]`. */
  let { destination }: { destination: string } = $props();
  const app = useApp();
  let info = $state.raw<AppInfo | null>(null);
  void app.backend.app?.info().then((found) => (info = found));
</script>

{#if info !== null && info.server_install_command !== null}
  <p>{t("server.downloadPackage", { version: info.version })}</p>
  <CommandBox command={info.server_install_command} />
{:else if info !== null}
  {const file = $derived(`hearth_${info.version}_*.deb`)}
  <p>{t("server.copyPackage", { version: info.version })}</p>
  <CommandBox command={copyCommand(file, destination)} />
  <p>{t("server.installPackage")}</p>
  <CommandBox command="sudo apt install --no-install-recommends ./{file}" />
{/if}
<p class="small muted">
  {t("server.signsInAgain")}
  <ManualLink page="servers" label={t("server.otherLinuxLink")} />
</p>
