<script lang="ts">
  import Copy from "../../components/Copy.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";

  /** Command for the server's terminal. It never has a text from the server. */
  let { name }: { name: "install" | "enable" | "fingerprint" } = $props();
  const COMMANDS = {
    install: "sudo apt install --no-install-recommends ./hearth_*.deb",
    enable: "hearth prepare-service && sudo systemctl enable --now hearth@$USER",
    fingerprint: "ssh-keyscan localhost | ssh-keygen -lf -",
  };

  const { backend } = useApp();
  let download = $state<string | null>(null);
  void backend.app?.info().then((info) => (download = info.server_install_command));
  const command = $derived(name === "install" ? (download ?? COMMANDS.install) : COMMANDS[name]);
</script>

{#if name === "install"}<p>{download === null ? t("server.copyPackage") : t("server.downloadPackage")}</p>{/if}
<p><code class="number">{command}</code> <Copy text={command} what={t("server.command")} /></p>

<style>
  code {
    overflow-wrap: anywhere;
  }
</style>
