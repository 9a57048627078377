<script lang="ts">
  import { t } from "../lib/messages";

  /** A row of numbered steps. The current step is highlighted, and earlier ones have a check mark. */
  let {
    label,
    steps,
    at,
  }: {
    label: string;
    steps: readonly { name: string }[];
    /** Index of the current step. */
    at: number;
  } = $props();
</script>

<ol aria-label={label}>
  {#each steps as { name }, index (name)}
    {const done = $derived(index < at)}
    <li class={{ done, now: index === at }} aria-current={index === at ? "step" : undefined}>
      <span class="mark" aria-hidden="true">{done ? "✓" : index + 1}</span>
      {name}
      {#if done}<span class="aside">{t("ceremony.done")}</span>{/if}
    </li>
  {/each}
</ol>

<style>
  ol {
    display: flex;
    flex-wrap: wrap;
    gap: var(--space-2) var(--space-4);
    margin-bottom: var(--space-4);
    font-size: var(--size-1);
  }
  li {
    display: flex;
    align-items: center;
    gap: var(--space-2);
    color: var(--text-muted);
  }
  .mark {
    display: grid;
    flex: none;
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
  .now {
    color: var(--text);
    font-weight: 600;
  }
  .now .mark {
    border-color: var(--accent);
    background: var(--accent-soft);
    color: var(--text);
  }
</style>
