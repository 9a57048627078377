<script lang="ts">
  /** Links between pages that belong together. */
  let { label, tabs }: { label: string; tabs: readonly { label: string; href: string; current: boolean }[] } = $props();
</script>

<nav aria-label={label}>
  {#each tabs as tab (tab.href)}
    <a href={tab.href} aria-current={tab.current ? "page" : undefined}>{tab.label}</a>
  {/each}
</nav>

<style>
  nav {
    display: flex;
    flex-wrap: wrap;
    gap: var(--space-1);
    margin-bottom: var(--space-4);
  }
  a {
    padding: var(--space-1) var(--space-3);
    border-radius: var(--radius-pill);
    color: var(--text-muted);
    line-height: 1.75rem;
    text-decoration: none;
  }
  a:hover {
    background: var(--surface-2);
    color: var(--text);
  }
  a[aria-current] {
    background: var(--accent-soft);
    color: var(--text);
    font-weight: 600;
    box-shadow: inset 0 0 0 1px var(--accent);
  }
</style>
