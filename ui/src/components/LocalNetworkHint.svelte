<script lang="ts">
  import { t } from "../lib/messages";

  /** Without this permission, macOS 15 and later only report "No route to host". */
  const isMac = navigator.userAgent.includes("Macintosh");
</script>

{#if isMac}<p>{t("localNetwork.permission")}</p>{/if}
