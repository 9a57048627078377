<script lang="ts">
  import type { ClusterView, KeySwitch } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { names } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { operatorName } from "../../model/words";

  /** New key shares that replace the old ones once all operators are ready. */
  let { pending, cluster, onchange }: { pending: KeySwitch; cluster: ClusterView; onchange: () => void } = $props();
  const app = useApp();
  const confirmed = new Query(app.backend, "confirm_client");
  const awaited = $derived(cluster.seats.filter((seat) => pending.awaited.includes(seat.number)).map(operatorName));
  const text = $derived(
    pending.agreed
      ? t("keySwitch.agreed")
      : awaited.length > 0
        ? t("keySwitch.awaited", { names: names(awaited) })
        : t("keySwitch.ready"),
  );

  async function confirm(): Promise<void> {
    await confirmed.ask({ cluster: cluster.id });
    onchange();
  }
</script>

<Card title={t("keySwitch.title")}>
  <div class="stack">
    {#if pending.client_has_old}
      <p><strong>{t("keySwitch.client")}</strong></p>
      <p>{t("keySwitch.clientText")}</p>
      <ErrorCard error={confirmed.error} />
      <div>
        <Button kind="first" disabled={confirmed.busy} onclick={() => void confirm()}>
          {t("keySwitch.clientCleared")}
        </Button>
      </div>
    {:else}
      <p role="status"><strong>{text}</strong></p>
      <p>{t("keySwitch.text")}</p>
    {/if}
  </div>
</Card>

<style>
  p {
    max-width: 46rem;
  }
</style>
