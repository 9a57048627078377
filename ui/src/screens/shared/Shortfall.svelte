<script lang="ts">
  import type { SharedShortfall } from "$api";

  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Notice from "../../components/Notice.svelte";
  import { focusTitle } from "../../lib/focus";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";

  /** Missing or unverified money. Acknowledging it ends the alert, but the notice stays. */
  let { cluster, shortfall }: { cluster: string; shortfall: SharedShortfall } = $props();
  const id = $props.id();
  const { backend, node } = useApp();
  const change = new Query(backend, "change_shared");

  async function acknowledge(): Promise<void> {
    await change.ask({ cluster, change: { kind: "acknowledge" } });
    if (change.error === null) focusTitle();
  }
</script>

<Notice tone={shortfall.missing_wei === "0" ? "warning" : "error"} announced={shortfall.alert !== null}>
  <div class="stack gap-2">
    <p><strong>{shortfall.reason}</strong></p>
    {#if shortfall.alert !== null}
      <div class="row gap-2">
        <Button small disabled={change.busy || node.stale} describedby={id} onclick={() => void acknowledge()}>
          {t("shared.acknowledge")}
        </Button>
        <p {id} class="small">{t("shared.acknowledgeEffect")}</p>
      </div>
    {/if}
  </div>
</Notice>
<ErrorCard error={change.error} />
