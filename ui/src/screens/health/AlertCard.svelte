<script lang="ts">
  import ArrowRight from "@lucide/svelte/icons/arrow-right";
  import type { Alert } from "$api";
  import { untrack } from "svelte";

  import Button from "../../components/Button.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import MessageToCopy from "../../components/MessageToCopy.svelte";
  import OpenSettings from "../../components/OpenSettings.svelte";
  import SeverityIcon from "../../components/SeverityIcon.svelte";
  import Tag from "../../components/Tag.svelte";
  import { howLong, when } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { dutiesOf, href } from "../../lib/router";
  import { unreachable } from "../../lib/unreachable";
  import { alertId } from "../../model/alerts";
  import { CLIENTS_TAB } from "../../model/clients";
  import type { AlertNote } from "../../model/share";
  import { ssvRemedy } from "../../model/ssv-alerts";
  import { fixOf, severityWord } from "../../model/words";
  import ForcedExit from "../stake/ForcedExit.svelte";
  import { settingsAgainst } from "./fix";
  import Runbook from "./Runbook.svelte";

  /**
   * A current alert: what's wrong, what to do about it, and buttons to snooze it or mute its kind. `alert.rests` is set
   * while it's snoozed or muted.
   */
  let {
    alert,
    title,
    note,
    nowMs,
    technical,
    onsnooze,
    onmute,
  }: {
    alert: Alert;
    /** A title that tells this alert apart from those of other clusters. */
    title: string;
    /** A message to send to the operators who can fix the problem. `null` if no other operator can. */
    note: AlertNote | null;
    nowMs: number;
    /** Whether to show the alert's code. */
    technical: boolean;
    /** Snoozes the alert until the given time. `null` ends the snooze. */
    onsnooze: (untilMs: number | null) => void;
    onmute: (muted: boolean) => void;
  } = $props();
  const HOUR_MS = 3_600_000;

  /** The next 9:00 local time, when the daily digest is sent, that is more than an hour away. */
  function nextMorningMs(): number {
    const at = new Date(nowMs);
    const today = new Date(at.getFullYear(), at.getMonth(), at.getDate(), 9).getTime();
    return today > nowMs + HOUR_MS ? today : new Date(at.getFullYear(), at.getMonth(), at.getDate() + 1, 9).getTime();
  }

  /** Whether the troubleshooting steps are expanded. They start that way for a critical alert. */
  let open = $state(untrack(() => alert.severity === "critical"));
  /** Whether a visible step already offers a message to copy, so that `note` would repeat it. */
  const stepsOfferMessage = $derived(open && alert.steps.some(({ then }) => then?.kind === "copy"));

  /** Whether a visible step already says this, so that the card shouldn't repeat it. */
  const isStep = (sentence: string | null): boolean => open && alert.steps.some(({ say }) => say === sentence);

  /** The sentence that says what to do. */
  const advice = $derived.by(() => {
    if (alert.action !== null) return alert.action;
    if (note !== null) return note.text === null ? null : count("alert.ask", note.operators, { names: note.names });
    return alert.steps.length === 0 ? t("alert.nothingToDo") : null;
  });

  /** Offers a forced exit once the cluster hasn't signed for a day, and the alert names no reason. */
  const offersExit = $derived(
    alert.kind.code === "not_signing" && alert.kind.reason === null && nowMs - alert.since_ms >= 24 * HOUR_MS,
  );
  const settings = $derived(settingsAgainst(alert.kind));
  /** A link to the page where the user can look into the problem or fix it. */
  const link = $derived.by((): { to: string; label: string } | null => {
    const { cluster } = alert;
    const remedy = ssvRemedy(alert.kind);
    if (remedy !== null) return { to: href(remedy.route), label: remedy.label };
    const fix = fixOf(alert.kind);
    switch (fix) {
      case "misses":
        return { to: href(dutiesOf(cluster, { misses: true })), label: t("alert.openMisses") };
      case "charter":
        return { to: href({ name: "charter", cluster }), label: t("alert.openCharter") };
      case "cluster":
        return cluster === null ? null : { to: href({ name: "cluster", cluster }), label: t("alert.openCluster") };
      case "request":
        return "seat" in alert.kind
          ? { to: href({ name: "request", cluster, operator: alert.kind.seat }), label: t("verdict.read") }
          : null;
      case "shared":
        return { to: href({ name: "deposit", cluster }), label: t("shared.see") };
      case "manage":
        return { to: href({ name: "manage", cluster }), label: t("alert.openManage") };
      case "validators":
        return { to: href({ name: "validators", cluster, find: "" }), label: t("alert.openValidators") };
      case "beacons":
        return { to: href({ name: "settings", tab: "node", part: "beacons" }), label: t("alert.openBeacons") };
      case "clients":
        return { to: href(CLIENTS_TAB), label: t("ownClients.open") };
      case "channels":
        return { to: href({ name: "settings", tab: "alerts" }), label: t("alert.openChannels") };
      case "blocks":
        return { to: href({ name: "settings", tab: "node", part: "advanced" }), label: t("alert.openBlocks") };
      case "ready":
        return { to: href({ name: "ready" }), label: t("ready.open") };
      case "split":
        return { to: href({ name: "split-key", cluster }), label: t("alert.openSplit") };
      case "here":
        return null;
      default:
        return unreachable(fix);
    }
  });
</script>

<article class={[alert.severity, alert.rests !== null && "rests"]}>
  <span class="icon"><SeverityIcon severity={alert.severity} size={22} /></span>
  <div>
    <div class="row">
      <Tag tone={alert.severity}>{severityWord(alert.severity)}</Tag>
      <span class="small">
        {t("alert.since", { at: when(alert.since_ms, nowMs), long: howLong(nowMs - alert.since_ms) })}
      </span>
      {#if alert.recovering_since_ms !== null}<Tag tone="ok">{t("alert.recovering")}</Tag>{/if}
      {#if alert.rests?.kind === "snoozed"}<Tag>
          {t("alert.snoozedUntil", { at: when(alert.rests.until_ms, nowMs) })}
        </Tag>{/if}
      {#if alert.rests?.kind === "muted"}<Tag>{t("alert.muted")}</Tag>{/if}
    </div>
    <h3>{title}</h3>
    <p>{alert.text}</p>
    {#if note?.check && !isStep(note.check)}<p class="act">{note.check}</p>{/if}
    {#if advice !== null && !isStep(advice)}<p class="act">{advice}</p>{/if}
    {#if offersExit}<ForcedExit cluster={alert.cluster} />{/if}
    {#if alert.steps.length > 0}
      <Disclosure title={t("runbook.title")} bind:open>
        {#if open}
          <Runbook alert={alertId(alert)} steps={alert.steps} waiting={alert.waiting} cluster={alert.cluster} />
        {/if}
      </Disclosure>
    {/if}
    {#if note?.text && !stepsOfferMessage}<MessageToCopy text={note.text} />{/if}
    {#if settings !== null}<OpenSettings {settings} />{/if}
    {#if technical}<p><Tag>{alert.kind.code}</Tag></p>{/if}
    {#if link !== null}
      <p><a href={link.to}>{link.label} <ArrowRight size={15} aria-hidden="true" /></a></p>
    {/if}
    <div class="acts">
      {#if alert.rests === null}
        <Button
          small
          kind="quiet"
          label={t("alert.snoozeHourOf", { title })}
          onclick={() => {
            onsnooze(nowMs + HOUR_MS);
          }}
        >
          {t("alert.snoozeHour")}
        </Button>
        <Button
          small
          kind="quiet"
          label={t("alert.snoozeMorningOf", { title })}
          onclick={() => {
            onsnooze(nextMorningMs());
          }}
        >
          {t("alert.snoozeMorning")}
        </Button>
        {#if alert.severity !== "critical"}
          <Button
            small
            kind="quiet"
            label={t("alert.muteOf", { title: alert.title })}
            onclick={() => {
              onmute(true);
            }}
          >
            {t("alert.mute")}
          </Button>
        {/if}
      {:else if alert.rests.kind === "snoozed"}
        <Button
          small
          kind="quiet"
          label={t("alert.endSnoozeOf", { title })}
          onclick={() => {
            onsnooze(null);
          }}
        >
          {t("alert.endSnooze")}
        </Button>
      {:else}
        <Button
          small
          kind="quiet"
          label={t("alert.unmuteOf", { title: alert.title })}
          onclick={() => {
            onmute(false);
          }}
        >
          {t("alert.unmute")}
        </Button>
      {/if}
    </div>
    <details>
      <summary>{t("alert.why")}</summary>
      <p>{alert.why}</p>
    </details>
  </div>
</article>

<style>
  article {
    display: flex;
    gap: var(--space-4);
    padding: var(--space-4);
    border: 1px solid var(--info);
    border-radius: var(--radius-card);
  }
  .warning {
    border-color: var(--warn);
    background: var(--warn-soft);
  }
  .critical {
    border: 2px solid var(--bad);
    background: var(--bad-soft);
  }
  .rests {
    border: 1px dashed var(--border-strong);
    background: none;
  }
  .acts {
    display: flex;
    flex-wrap: wrap;
    gap: var(--space-1) var(--space-2);
    margin-inline-start: calc(-1 * var(--space-2));
  }
  summary {
    width: fit-content;
    font-size: var(--size-1);
  }
  details p {
    margin-top: var(--space-1);
  }
  .icon {
    color: var(--info);
  }
  .warning .icon {
    color: var(--warn);
  }
  .critical .icon {
    color: var(--bad);
  }
  article > div {
    display: grid;
    gap: var(--space-1);
    min-width: 0;
  }
  h3 {
    overflow-wrap: anywhere;
  }
  .act {
    font-weight: 600;
  }
  a {
    color: var(--text);
    font-weight: 600;
  }
  a :global(svg) {
    vertical-align: -2px;
  }
</style>
