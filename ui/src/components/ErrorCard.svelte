<script lang="ts">
  import { t } from "../lib/messages";
  import Button from "./Button.svelte";
  import Notice from "./Notice.svelte";
  import RawDetails from "./RawDetails.svelte";

  /** What happened, what to do, what it means for the stake, and details. A refused input does not concern the stake. */
  let {
    error,
    onretry,
  }: {
    /** Nothing is drawn without an error. */
    error: { code?: string; message: string; stake: string; remedy: string; details: string | null } | null;
    onretry?: () => void;
  } = $props();
</script>

{#if error !== null}
  <Notice tone="error">
    <div class="stack gap-2">
      <p><strong>{error.message}</strong> {error.remedy}</p>
      {#if error.code !== "value_refused"}<p>{error.stake}</p>{/if}
      {#if error.details !== null}<RawDetails text={error.details} />{/if}
      {#if onretry !== undefined}<div><Button small onclick={onretry}>{t("error.retry")}</Button></div>{/if}
    </div>
  </Notice>
{/if}
