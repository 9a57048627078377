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
  import { alertNote } from "../../model/share";
  import { alertKindWord } from "../../model/words";
  import AlertCard from "./AlertCard.svelte";
  import CauseQuestion from "./CauseQuestion.svelte";
  import PastAlerts from "./PastAlerts.svelte";

  let { cluster }: { cluster: string | null } = $props();
  const app = useApp();
  const { node, preferences } = app;
  const answers = new Query(app.backend, "alerts");

  const snoozed = new Query(app.backend, "snooze");
  const muted = new Query(app.backend, "mute_kind");

  async function mute(kind: AlertKind, wanted: boolean): Promise<void> {
    await muted.ask({ kind: kind.code, muted: wanted });
    if (muted.answer.kind !== "done") return;
    const back = { label: t("undo"), act: () => void mute(kind, !wanted) };
    app.toasts.show(t(wanted ? "alert.nowMuted" : "alert.nowUnmuted", { kind: alertKindWord(kind.code) }), back);
  }

  const PAST = 50;
  const concerns = (of: string | null): boolean => cluster === null || of === null || of === cluster;
  const clusters = $derived(node.view?.clusters ?? []);
  const current = $derived((node.view?.alerts ?? []).filter((alert) => concerns(alert.cluster)));
  const sign = $derived(node.view?.alerts.map(({ kind, since_ms }) => `${kind.code} ${since_ms}`).join() ?? null);
  function ask(): void {
    void answers.ask({ past: PAST });
  }
  $effect(() => {
    // The view has no resolved alerts. They are requested again when the current ones change.
    if (sign !== null) ask();
  });
  const past = $derived((answers.latest?.past ?? []).filter((alert) => concerns(alert.cluster)));
  const DAY_MS = 86_400_000;
  /** Cause that the owner types, and its alert. Others can end meanwhile. */
  let typed = $state.raw({ about: "", cause: "" });
  /** That alert, or else the latest ended one, unless its owner was already asked for its cause. */
  const unexplained = $derived.by((): Alert | null => {
    const isTyped = (one: Alert): boolean => typed.cause !== "" && typed.about === alertId(one) && one.cause === null;
    const isNew = ({ cause, resolved_ms }: Alert): boolean =>
      cause === null && resolved_ms !== null && node.nowMs - resolved_ms < DAY_MS;
    return past.find(isTyped) ?? past.slice(0, 1).find(isNew) ?? null;
  });
</script>

<Head title={t("nav.health")} sentence={current.some(isOpen) ? undefined : app.verdict(cluster).sentence} />
<div class="stack gap-4">
  <ErrorCard error={snoozed.error} />
  <ErrorCard error={muted.error} />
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
              {alert}
              title={alertTitle(alert, clusters)}
              note={node.stale ? null : alertNote(alert, clusters, node.nowMs)}
              nowMs={node.nowMs}
              technical={preferences.technical}
              onsnooze={(untilMs) => void snoozed.ask({ kind: alert.kind, cluster: alert.cluster, until_ms: untilMs })}
              onmute={(muted) => void mute(alert.kind, muted)}
            />
          </li>
        {/each}
      </ul>
    {/if}
  </section>
  <Card title={t("health.past")} quiet>
    {#if answers.error !== null}
      <ErrorCard error={answers.error} onretry={ask} />
    {:else if answers.latest === null}
      <Skeleton />
    {:else if past.length === 0}
      <p class="muted">{t("health.noPast")}</p>
    {:else}
      <div class="stack gap-4">
        {#if unexplained !== null}
          {@const about = alertId(unexplained)}
          {#key about}
            <CauseQuestion
              alert={unexplained}
              title={alertTitle(unexplained, clusters)}
              bind:cause={() => (typed.about === about ? typed.cause : ""), (cause) => (typed = { about, cause })}
              onanswer={ask}
            />
          {/key}
        {/if}
        <PastAlerts alerts={past} {clusters} nowMs={node.nowMs} />
      </div>
    {/if}
  </Card>
</div>
