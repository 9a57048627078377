<script lang="ts">
  import type { Snippet } from "svelte";

  import { t } from "../../lib/messages";

  /** One numbered step of connecting to a server. Only the `current` step shows its content. */
  let {
    number,
    current,
    title,
    doneTitle,
    children,
  }: { number: number; current: number; title: string; doneTitle: string; children: Snippet } = $props();
  const isDone = $derived(number < current);
</script>

<li class={{ done: isDone }} aria-current={number === current ? "step" : undefined}>
  <span class="mark" aria-hidden="true">{isDone ? "✓" : number}</span>
  <div class="stack gap-2">
    <p class="title">
      {isDone ? doneTitle : title}
      {#if isDone}<span class="aside">{t("ceremony.done")}</span>{/if}
    </p>
    {#if number === current}{@render children()}{/if}
  </div>
</li>

<style>
  li {
    position: relative;
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    gap: var(--space-3);
  }
  li:not(:last-child) {
    padding-bottom: var(--space-4);
  }
  li:not(:last-child)::before {
    content: "";
    position: absolute;
    inset: 1.5rem auto 0 0.75rem;
    border-inline-start: 1px solid var(--border);
  }
  .title {
    color: var(--text-muted);
    font-weight: 600;
  }
  .done .title,
  [aria-current] .title {
    color: var(--text);
  }
  .mark {
    display: grid;
    place-items: center;
    width: 1.5rem;
    height: 1.5rem;
    border: 1px solid var(--border-strong);
    border-radius: 50%;
    font-size: var(--size-1);
    font-weight: 600;
  }
  .done .mark {
    border-color: transparent;
    background: var(--ok-soft);
    color: var(--ok);
  }
  [aria-current] .mark {
    border-color: var(--accent);
    background: var(--accent);
    color: var(--on-accent);
  }
</style>
