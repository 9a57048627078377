<script lang="ts">
  import ChevronRight from "@lucide/svelte/icons/chevron-right";

  type Answer = { title: string; about: string; isUsual?: boolean; onchoose: () => void };

  /** The answers to a setup question, each as a large button. An answer with `isUsual` is highlighted. */
  let { answers }: { answers: readonly Answer[] } = $props();
</script>

<ul class="stack">
  {#each answers as { title, about, isUsual, onchoose } (title)}
    <li>
      <button type="button" class={{ first: isUsual }} onclick={onchoose}>
        <span>
          <strong>{title}</strong>
          <span class="muted">{about}</span>
        </span>
        <ChevronRight size={20} aria-hidden="true" />
      </button>
    </li>
  {/each}
</ul>

<style>
  button {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    align-items: center;
    gap: var(--space-4);
    width: 100%;
    padding: var(--space-4) var(--space-5);
    border: 1px solid var(--border);
    border-radius: var(--radius-card);
    background: var(--surface);
    text-align: start;
    transition: border-color var(--motion);
  }
  button:hover,
  .first {
    border-color: var(--accent);
  }
  .first {
    background: var(--accent-soft);
  }
  strong {
    display: block;
    font: 500 var(--size-4) / 1.5 var(--font-head);
  }
</style>
