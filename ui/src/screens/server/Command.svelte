<script lang="ts">
  import Copy from "../../components/Copy.svelte";
  import { t } from "../../lib/messages";

  /** Command for the server's terminal. It never has a text from the server. */
  let { name }: { name: "install" | "enable" | "fingerprint" } = $props();
  const COMMANDS = {
    install: "sudo apt install --no-install-recommends ./hearth_*.deb",
    enable: "hearth prepare-service && sudo systemctl enable --now hearth@$USER",
    fingerprint: "ssh-keyscan localhost | ssh-keygen -lf -",
  };
</script>

<p><code class="number">{COMMANDS[name]}</code> <Copy text={COMMANDS[name]} what={t("server.command")} /></p>
