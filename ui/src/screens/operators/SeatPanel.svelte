<script lang="ts">
  import type { ClusterView, OperatorStatus } from "$api";

  import Facts, { type Fact } from "../../components/Facts.svelte";
  import MessageToCopy from "../../components/MessageToCopy.svelte";
  import Shape from "../../components/Shape.svelte";
  import { ago, offset } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { missingOperators, noteFor } from "../../model/share";
  import { operatorName, operatorTitle, pathWord, operatorStateWord } from "../../model/words";
  import SeatAbsence from "./SeatAbsence.svelte";
  import SeatCondition from "./SeatCondition.svelte";
  import { seatShape } from "../cluster/seat-shape";

  /** The details panel for one operator: their state, connection and client. */
  let { cluster, seat }: { cluster: ClusterView; seat: OperatorStatus } = $props();
  const { node, ownComputers, preferences } = useApp();

  /** `null` while the node's last report is out of date, so that the state is shown as unknown. */
  const current = $derived(node.stale ? null : seat);
  /** What to do about this operator, if they're missing. */
  const note = $derived(
    !node.stale && missingOperators(cluster).includes(seat)
      ? noteFor([seat], cluster, node.nowMs, ownComputers.seats.inCluster(cluster))
      : null,
  );
  const facts = $derived.by(() => {
    const list: Fact[] = [];
    if (!seat.me) {
      list.push({ term: t("seat.path"), gloss: t("gloss.path"), value: pathWord(seat.path) });
      list.push({
        term: t("seat.rtt"),
        value: seat.rtt_ms === null ? t("unknown") : `${seat.rtt_ms} ms`,
        mono: seat.rtt_ms !== null,
      });
      list.push({
        term: t("seat.lastSeen"),
        value: seat.last_seen_ms === null ? t("unknown") : ago(seat.last_seen_ms, node.nowMs),
      });
      list.push({
        term: t("seat.clock"),
        value: seat.clock_offset_ms === null ? t("unknown") : offset(seat.clock_offset_ms),
        mono: seat.clock_offset_ms !== null,
      });
    }
    if (seat.started_ms !== null) {
      list.push({ term: t("seat.started"), value: ago(seat.started_ms, node.nowMs) });
    }
    list.push({ term: t("seat.client"), value: seat.client ?? t("unknown") });
    list.push({ term: t("seat.version"), value: seat.version ?? t("unknown"), mono: seat.version !== null });
    if (preferences.technical) list.push({ term: t("seat.number"), value: String(seat.number), mono: true });
    return list;
  });
</script>

<div class="stack">
  <!-- Only the state is a live region, because a screen reader would announce every change in the measurements. -->
  <p class="row lead" aria-live="polite"><Shape shape={seatShape(current)} size={18} />{operatorStateWord(current)}</p>
  {#if current?.self_report}<p>
      {t("operatorState.reported", { name: operatorTitle(seat), report: current.self_report.text })}
    </p>{/if}
  {#if seat.misfit !== null}<p class="small">{seat.misfit}.</p>{/if}
  <SeatAbsence {cluster} {seat} nowMs={node.nowMs} />
  <Facts {facts} layout="narrow" />
  {#if !seat.me}<SeatCondition condition={seat.condition} nowMs={node.nowMs} />{/if}
  {#if note?.check}<p>{note.check}</p>{/if}
  {#if note?.text}
    <p class="small muted">{t("note.title", { name: operatorName(seat) })}</p>
    <MessageToCopy text={note.text} />
  {/if}
</div>
