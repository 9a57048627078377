<script lang="ts">
  import type { Alert, AlertKind } from "$api";

  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { t } from "../../lib/messages";
  import { alertId, alertTitle, isOpen } from "../../model/alerts";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { stepsFor } from "../../model/own-steps";
  import { alertNote } from "../../model/share";
  import { alertKindWord } from "../../model/words";
  import AlertCard from "./AlertCard.svelte";
  import CauseQuestion from "./CauseQuestion.svelte";
  import PastAlerts from "./PastAlerts.svelte";

  /**
   * The alerts screen: current alerts, followed by resolved ones. A `cluster` of `null` shows those of all clusters.
   */
  let { cluster }: { cluster: string | null } = $props();
  const app = useApp();
  const { node, preferences } = app;
  const alertsQuery = new Query(app.backend, "alerts");

  const snoozeQuery = new Query(app.backend, "snooze");
  const muteQuery = new Query(app.backend, "mute_kind");

  async function mute(kind: AlertKind, wanted: boolean): Promise<void> {
    await muteQuery.ask({ kind: kind.code, muted: wanted });
    if (muteQuery.answer.kind !== "done") return;
    const undo = { label: t("undo"), act: () => void mute(kind, !wanted) };
    app.toasts.show(t(wanted ? "alert.nowMuted" : "alert.nowUnmuted", { kind: alertKindWord(kind.code) }), undo);
  }

  const MAX_PAST_ALERTS = 50;
  /** An alert without a cluster affects all of them. */
  const isRelevant = (alertCluster: string | null): boolean =>
    cluster === null || alertCluster === null || alertCluster === cluster;
  const clusters = $derived(node.view?.clusters ?? []);
  const current = $derived((node.view?.alerts ?? []).filter((alert) => isRelevant(alert.cluster)));

  /** Changes whenever an alert starts or ends. */
  const alertsFingerprint = $derived(
    node.view?.alerts.map(({ kind, since_ms }) => `${kind.code} ${since_ms}`).join() ?? null,
  );
  function loadPastAlerts(): void {
    void alertsQuery.ask({ past: MAX_PAST_ALERTS });
  }
  $effect(() => {
    // The node's status updates don't include resolved alerts, so fetch them again when the current alerts change.
    if (alertsFingerprint !== null) loadPastAlerts();
  });
  const past = $derived((alertsQuery.latest?.past ?? []).filter((alert) => isRelevant(alert.cluster)));

  const DAY_MS = 86_400_000;
  /**
   * The cause that the user is typing, and the ID of the alert that it's `about`. Another alert may resolve while they
   * type, and mustn't take over the field.
   */
  let typed = $state.raw({ about: "", cause: "" });
  /**
   * The alert whose cause to ask for: the one that the user is typing about, or else the most recent one, if it
   * resolved within the last day and they haven't answered yet.
   */
  const unexplained = $derived.by((): Alert | null => {
    const isBeingTyped = (alert: Alert): boolean =>
      typed.cause !== "" && typed.about === alertId(alert) && alert.cause === null;
    const isRecentAndUnanswered = ({ cause, resolved_ms }: Alert): boolean =>
      cause === null && resolved_ms !== null && node.nowMs - resolved_ms < DAY_MS;
    return past.find(isBeingTyped) ?? past.slice(0, 1).find(isRecentAndUnanswered) ?? null;
  });

  function withOwnSteps(alert: Alert): Alert {
    const cluster = clusters.find(({ id }) => id === alert.cluster);
    if (cluster === undefined) return alert;
    return { ...alert, steps: stepsFor(alert, cluster, node.nowMs, app.ownComputers.seats.inCluster(cluster)) };
  }
</script>

<Head title={t("nav.health")} sentence={current.some(isOpen) ? undefined : app.verdict(cluster).sentence} />
<div class="stack gap-4">
  <ErrorCard error={snoozeQuery.error} />
  <ErrorCard error={muteQuery.error} />
  <section aria-labelledby="current">
    <h2 id="current" class="aside">{t("health.current")}</h2>
    {#if node.view === null}
      <Skeleton />
    {:else if current.length === 0}
      <p>{node.stale ? t("health.unknownNow") : t("header.noAlerts")}</p>
    {:else}
      <ul class="stack">
        {#each current as alert (alertId(alert))}
          <li>
            <AlertCard
              alert={withOwnSteps(alert)}
              title={alertTitle(alert, clusters)}
              note={node.stale
                ? null
                : alertNote(alert, clusters, node.nowMs, (one) => app.ownComputers.seats.inCluster(one))}
              nowMs={node.nowMs}
              technical={preferences.technical}
              onsnooze={(untilMs) =>
                void snoozeQuery.ask({ kind: alert.kind, cluster: alert.cluster, until_ms: untilMs })}
              onmute={(wanted) => void mute(alert.kind, wanted)}
            />
          </li>
        {/each}
      </ul>
    {/if}
  </section>
  <Card title={t("health.past")} quiet>
    {#if alertsQuery.error !== null}
      <ErrorCard error={alertsQuery.error} onretry={loadPastAlerts} />
    {:else if alertsQuery.latest === null}
      <Skeleton />
    {:else if past.length === 0}
      <p class="muted">{t("health.noPast")}</p>
    {:else}
      <div class="stack gap-4">
        {#if unexplained !== null}
          {const about = $derived(alertId(unexplained))}
          {#key about}
            <CauseQuestion
              alert={unexplained}
              title={alertTitle(unexplained, clusters)}
              bind:cause={() => (typed.about === about ? typed.cause : ""), (cause) => (typed = { about, cause })}
              onanswer={loadPastAlerts}
            />
          {/key}
        {/if}
        <PastAlerts alerts={past} {clusters} nowMs={node.nowMs} />
      </div>
    {/if}
  </Card>
</div>
