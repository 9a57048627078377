<script lang="ts">
  import SubmitButton from "../../components/SubmitButton.svelte";
  import { t } from "../../lib/messages";
  import Connect from "./Connect.svelte";
  import type { OldClient } from "./old-client.svelte";

  /** The form for the Keymanager API, when it's needed after the wizard's own page for it. */
  let { client }: { client: OldClient } = $props();
</script>

<Connect {client}>
  {#snippet buttons(missing, connect)}
    <SubmitButton busy={client.busy} {missing} onclick={connect}>{t("oldClient.connect")}</SubmitButton>
  {/snippet}
</Connect>
