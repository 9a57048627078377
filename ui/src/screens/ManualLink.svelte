<script lang="ts">
  import type { ManualPage } from "../backend/backend";
  import { useApp } from "../model/app.svelte";
  import { openManual } from "../model/outside";

  /** A link that opens a page of the manual in the system's browser. Only the desktop app can do that. */
  let { page, label }: { page: ManualPage; label: string } = $props();
  const app = useApp();
</script>

<a
  href="#manual"
  onclick={(event) => {
    event.preventDefault();
    openManual(app, page);
  }}
>
  {label}
</a>
