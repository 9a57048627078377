<script lang="ts">
  // The main navigation menu. Each entry opens the first of its pages, for the cluster that's currently shown.

  import { t } from "../lib/messages";
  import { href } from "../lib/router";
  import { useApp } from "../model/app.svelte";
  import { clusterOf, isAt, sections } from "./places";

  const app = useApp();
  const currentRoute = $derived(app.router.route);
  /** The most urgent task about key shares or backups, which puts a badge on the keys entry. */
  const backupTask = $derived(app.verdict(clusterOf(currentRoute)).tasks.find(({ about }) => about === "backup"));
</script>

<nav aria-label={t("nav.label")}>
  <div class="brand" aria-hidden="true"><span>{t("app.name")}</span></div>
  <ul>
    {#each sections(clusterOf(currentRoute)) as { label, icon: Icon, pages } (label)}
      {const { route } = $derived(pages[0])}
      <li class={{ foot: route.name === "keys" }}>
        <a
          href={href(route)}
          aria-current={pages.some((page) => isAt(currentRoute, page)) ? "page" : undefined}
          title={label}
        >
          <Icon size={20} />
          <span>{label}</span>
          {#if route.name === "keys" && backupTask !== undefined}<b role="img" aria-label={backupTask.text}>!</b>{/if}
        </a>
      </li>
    {/each}
  </ul>
</nav>

<style>
  nav {
    display: flex;
    flex-direction: column;
    gap: var(--space-4);
    width: var(--sidebar);
    padding: var(--space-4) var(--space-3) var(--space-4);
    border-inline-end: 1px solid var(--border);
    overflow: hidden auto;
  }
  .brand {
    padding: 0 var(--space-3);
    font-family: var(--font-head);
    font-size: var(--size-4);
  }
  ul {
    display: flex;
    flex: 1;
    flex-direction: column;
    gap: 2px;
  }
  .foot {
    margin-top: auto;
  }
  a {
    display: flex;
    align-items: center;
    gap: var(--space-3);
    min-height: 2.375rem;
    padding: 0 var(--space-3);
    border-radius: var(--radius-card);
    color: var(--text-muted);
    text-decoration: none;
    transition: background var(--motion);
  }
  b {
    padding: 0 0.45rem;
    border-radius: var(--radius-pill);
    background: var(--warn);
    color: var(--surface);
    font-size: var(--size-1);
  }
  a:hover {
    background: var(--surface-2);
    color: var(--text);
  }
  a[aria-current] {
    background: var(--accent-soft);
    color: var(--text);
    font-weight: 600;
  }
  a[aria-current] :global(svg) {
    color: var(--accent);
  }
  a :global(svg) {
    flex: none;
  }
  a:focus-visible {
    outline-offset: -2px;
  }
  @media (max-width: 899px) {
    nav {
      width: 3.75rem;
      min-width: 100%;
      padding-inline: var(--space-2);
    }
    .brand {
      display: none;
    }
    a {
      justify-content: center;
      gap: 2px;
      padding: 0;
    }
    a span {
      position: absolute;
      width: 1px;
      height: 1px;
      overflow: hidden;
      clip-path: inset(50%);
      white-space: nowrap;
    }
  }
  @media (forced-colors: active) {
    a[aria-current] {
      outline: 2px solid Highlight;
      outline-offset: -2px;
    }
  }
</style>
