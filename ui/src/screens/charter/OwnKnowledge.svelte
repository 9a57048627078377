<script lang="ts">
  import type { ClusterView } from "$api";

  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Facts from "../../components/Facts.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { operatorTitle } from "../../model/words";
  import PastAlerts from "../health/PastAlerts.svelte";

  /** Facts of this node that are not part of the report: its alerts of the month, and the programs of the operators. */
  let { cluster, month }: { cluster: ClusterView; month: string } = $props();
  const PAST = 100;
  const { backend, node } = useApp();
  const answers = new Query(backend, "alerts");
  let open = $state(false);
  $effect(() => {
    if (open) void answers.ask({ past: PAST });
  });

  const alerts = $derived(
    (answers.latest?.past ?? []).filter(
      (alert) =>
        (alert.cluster === null || alert.cluster === cluster.id) &&
        new Date(alert.since_ms).toISOString().startsWith(month),
    ),
  );
  const programs = $derived(
    cluster.seats.map((seat) => ({
      term: operatorTitle(seat),
      value: seat.client === null ? t("unknown") : `${seat.client} ${seat.version ?? ""}`.trimEnd(),
    })),
  );
</script>

<Disclosure title={t("monthlyReport.own")} bind:open>
  <p>{t("monthlyReport.ownText")}</p>
  {#if answers.error !== null}
    <ErrorCard error={answers.error} />
  {:else if answers.latest === null}
    <Skeleton rows={2} />
  {:else if alerts.length === 0}
    <p class="muted">{t("monthlyReport.noAlerts")}</p>
  {:else}
    <PastAlerts {alerts} nowMs={node.minuteMs} />
  {/if}
  <h3>{t("monthlyReport.programs")}</h3>
  <Facts facts={programs} />
</Disclosure>
