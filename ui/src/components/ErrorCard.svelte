<script lang="ts">
  import { NOTHING_CHANGED } from "$api";

  import { t } from "../lib/messages";
  import Button from "./Button.svelte";
  import Notice from "./Notice.svelte";
  import RawDetails from "./RawDetails.svelte";

  /**
   * Shows an error: what happened, what to do, the effect on the stake, and technical details. The line about the stake
   * is left out if the node merely rejected an input value.
   *
   * That line is also left out if it's the stock promise that nothing was changed. Most error codes come with it by
   * default, even if the request failed halfway, or if an earlier request of the same task went through.
   */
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
      {#if error.code !== "value_refused" && error.stake !== NOTHING_CHANGED}<p>{error.stake}</p>{/if}
      {#if error.details !== null}<RawDetails text={error.details} />{/if}
      {#if onretry !== undefined}<div><Button small onclick={onretry}>{t("error.retry")}</Button></div>{/if}
    </div>
  </Notice>
{/if}
