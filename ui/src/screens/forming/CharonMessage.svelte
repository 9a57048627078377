<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";

  /** Message with the next commands of an operator who runs Charon. */
  let { message }: { message: string } = $props();
  const app = useApp();
  /** A toast would be behind a dialog. */
  let result = $state("");

  async function copy(): Promise<void> {
    result = await app.copy(message, t("seats.messageCopied"));
  }
</script>

<div class="row">
  <Button small onclick={() => void copy()}>{t("assignSeat.copy")}</Button>
  <span class="small" role="status">{result}</span>
</div>
<Disclosure title={t("assignSeat.read")}><code class="box">{message}</code></Disclosure>

<style>
  code {
    white-space: pre-wrap;
  }
</style>
