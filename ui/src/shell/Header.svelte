<script lang="ts">
  // The bar at the top of every screen. It has the health icon, the cluster menu, the network, and links to the server,
  // the alerts and the command palette.

  import type { Alert } from "$api";

  import Bell from "@lucide/svelte/icons/bell";
  import Search from "@lucide/svelte/icons/search";
  import Server from "@lucide/svelte/icons/server";
  import Settings from "@lucide/svelte/icons/settings";

  import Flame from "../components/Flame.svelte";
  import Tag from "../components/Tag.svelte";
  import { atExactClock } from "../lib/format";
  import { count, t } from "../lib/messages";
  import { href } from "../lib/router";
  import { useApp } from "../model/app.svelte";
  import { homeCluster, listsAllDuties } from "../model/own-part";
  import { healthWord } from "../model/words";
  import { stageSentence } from "../screens/forming/words";
  import ClusterMenu from "./ClusterMenu.svelte";
  import { clusterOf } from "./places";

  const app = useApp();
  const { node, newCluster, router, server } = app;

  const clusters = $derived(node.view?.clusters ?? []);
  const showsAllDuties = $derived(router.route.name === "duties" && listsAllDuties(node.view));
  /** The id of the cluster that the current page is about, if any. */
  const routeCluster = $derived(clusterOf(router.route, showsAllDuties ? null : node.chosen(null)?.id));
  /** The cluster that the menu displays, or `null` for all clusters. */
  const shown = $derived(
    routeCluster ?? (router.route.name === "clusters" ? null : (homeCluster(node.view)?.id ?? null)),
  );

  const { flame } = $derived(app.verdict(null));
  const hasLostServer = $derived(
    node.stale && server.isAway && (node.view !== null || server.phase?.kind === "failed"),
  );
  const network = $derived(node.view?.network ?? null);
  const sentence = $derived.by(() => {
    if (node.opening) return t("state.opening");
    if (hasLostServer) return t("connection.lost");
    return flame === "unlit" && newCluster.unfinished !== null
      ? stageSentence(newCluster.unfinished, app.ownComputers.t)
      : node.health.sentence;
  });

  // The bell skips alerts whose problem has gone away, and those that the user has suppressed unless they're critical.
  const countsForBell = (alert: Alert): boolean =>
    alert.recovering_since_ms === null && (alert.rests === null || alert.severity === "critical");
  const alertCount = $derived((node.view?.alerts ?? []).filter(countsForBell).length);
  const bellLabel = $derived.by(() => {
    if (alertCount > 0) return count("header.alerts", alertCount);
    return node.stale ? t("header.alertsUnknown") : t("header.noAlerts");
  });
</script>

<header class={{ test: network?.test, practice: app.practice !== null }}>
  <!-- The Orca screen reader keeps the first name that it sees for a link, so recreate the link on a change. -->
  {#key flame}
    <a class="state" href={href({ name: "home" })} title={sentence}>
      <Flame flame={hasLostServer ? "no_connection" : flame} size={28} />
      {#if !node.hasClusters}<strong>{t("nav.home")}</strong>{/if}
      <span class="aside">{flame === "unlit" ? "" : `${healthWord(flame)}.`} {sentence}</span>
    </a>
  {/key}
  {#if clusters.length > 0}<ClusterMenu {shown} />{/if}
  {#if network !== null && app.practice === null}<Tag tone={network.test ? "info" : "plain"}>
      {network.test ? t("header.test", { network: network.name }) : network.name}
    </Tag>{/if}
  <div class="right">
    {#if node.view !== null && node.stale}<span class="muted">
        {t("header.asOf")} <span class="number">{atExactClock(node.view.at_ms)}</span>
      </span>{/if}
    {#if server.name !== null}
      <a class="server" href={href({ name: "server" })} title={t("header.server", { name: server.name })}>
        <Server size={16} aria-hidden="true" />
        <span>{server.name}</span>
      </a>
    {/if}
    {#if !node.hasClusters}
      <a class="icon" href={href({ name: "settings", tab: "node" })} aria-label={t("nav.settings")}>
        <Settings size={20} aria-hidden="true" />
      </a>
    {/if}
    <a class="icon" href={href({ name: "health", cluster: routeCluster })} aria-label={bellLabel}>
      <Bell size={20} aria-hidden="true" />
      {#if alertCount > 0}<span class="badge number" aria-hidden="true">{alertCount}</span>{/if}
    </a>
    <button class="icon" type="button" aria-label={t("palette.open")} onclick={() => (app.dialog = "palette")}>
      <Search size={20} aria-hidden="true" />
    </button>
  </div>
</header>

<style>
  header {
    position: relative;
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--space-2) var(--space-3);
    min-height: 3.5rem;
    padding: var(--space-2) var(--space-6);
    border-bottom: 1px solid var(--border);
  }
  /* The header shrinks to make room for the practice bar, so that screens don't lose height. */
  .practice {
    min-height: 2.5rem;
    padding-block: 0;
  }
  .practice :global(select) {
    min-height: 1.75rem;
  }
  .test:not(.practice)::before {
    content: "";
    position: absolute;
    inset: 0 0 auto;
    height: 4px;
    background: repeating-linear-gradient(-45deg, var(--info) 0 6px, transparent 6px 12px);
  }
  .state {
    display: flex;
    align-items: center;
    gap: var(--space-3);
    min-width: 0;
    color: var(--text);
    text-decoration: none;
  }
  .right {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: var(--space-2);
    margin-inline-start: auto;
  }
  .server {
    display: flex;
    align-items: center;
    gap: var(--space-2);
    min-height: 2.25rem;
    padding-inline: var(--space-2);
    border-radius: var(--radius-card);
    color: var(--text-muted);
    text-decoration: none;
  }
  .server span {
    max-width: 12rem;
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  .icon {
    position: relative;
    display: grid;
    place-items: center;
    flex: none;
    width: 2.25rem;
    height: 2.25rem;
    padding: 0;
    border: 0;
    border-radius: var(--radius-card);
    background: none;
    color: var(--text-muted);
  }
  .icon:hover,
  .server:hover {
    background: var(--surface-2);
    color: var(--text);
  }
  .badge {
    position: absolute;
    top: -1px;
    right: -2px;
    min-width: 1.125rem;
    padding: 0 4px;
    border-radius: var(--radius-pill);
    background: var(--bad);
    color: var(--on-bad);
    font-size: 0.6875rem;
    line-height: 1.125rem;
    text-align: center;
  }
  @media (max-width: 599px) {
    header {
      padding-inline: var(--space-4);
    }
  }
</style>
