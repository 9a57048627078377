<script lang="ts">
  import type { ClientRelease } from "$api";

  import WebLink from "../../components/WebLink.svelte";
  import { t } from "../../lib/messages";

  /** Age, proof and notes of a version. */
  let { name, release }: { name: string; release: ClientRelease } = $props();
</script>

<div class="small">
  <p>{release.description}</p>
  {#if release.notes !== null}<WebLink url={release.notes} label={t("ownClients.notes", { name })} />{/if}
</div>
