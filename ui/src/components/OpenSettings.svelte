<script lang="ts">
  import type { SystemSettings } from "../backend/backend";
  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";
  import { openSettings } from "../model/outside";
  import Button from "./Button.svelte";

  /** Button that opens settings of the system. A plain browser cannot open them, and a server's are out of reach. */
  let { settings }: { settings: SystemSettings } = $props();
  const app = useApp();
</script>

{#if app.backend.app !== null && !app.server.isUsed}
  <div>
    <Button
      small
      onclick={() => {
        openSettings(app, settings);
      }}
    >
      {t(`openSettings.${settings}`)}
    </Button>
  </div>
{/if}
