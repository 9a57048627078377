<script lang="ts">
  import type { Toast } from "../model/toasts.svelte";

  /** Shows toasts in the bottom right corner, with an undo button for those that have one. */
  let { toasts, ondismiss }: { toasts: readonly Toast[]; ondismiss: (id: number) => void } = $props();
</script>

<div class="toasts" role="status">
  {#each toasts as toast (toast.id)}
    <p>
      {toast.text}
      {#if toast.undo !== null}
        {const { label, act } = $derived(toast.undo)}
        <button
          type="button"
          onclick={() => {
            act();
            ondismiss(toast.id);
          }}
        >
          {label}
        </button>
      {/if}
    </p>
  {/each}
</div>

<style>
  .toasts {
    position: fixed;
    right: var(--space-5);
    bottom: var(--space-5);
    z-index: 20;
    display: grid;
    gap: var(--space-2);
    pointer-events: none;
  }
  p {
    padding: var(--space-3) var(--space-4);
    border-radius: var(--radius-card);
    background: var(--text);
    color: var(--bg);
    font-weight: 600;
  }
  button {
    margin-inline-start: var(--space-3);
    padding: 0 var(--space-2);
    border: 1px solid currentcolor;
    border-radius: var(--radius-card);
    background: none;
    color: inherit;
    font: inherit;
    cursor: pointer;
    pointer-events: auto;
  }
  button:focus-visible {
    outline: 2px solid var(--bg);
    outline-offset: 2px;
  }
</style>
