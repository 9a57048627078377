<script lang="ts">
  import CircleX from "@lucide/svelte/icons/circle-x";
  import TriangleAlert from "@lucide/svelte/icons/triangle-alert";
  import type { Snippet } from "svelte";

  /** Colored card for a problem. */
  let {
    tone,
    announced = true,
    children,
  }: {
    tone: "warning" | "error";
    /** Whether screen readers announce it, and each change of its text. */
    announced?: boolean;
    children: Snippet;
  } = $props();
  const Icon = $derived(tone === "error" ? CircleX : TriangleAlert);
</script>

<section role={announced ? "alert" : undefined} class={tone}>
  <Icon size={22} aria-hidden="true" />
  <div>{@render children()}</div>
</section>

<style>
  section {
    display: flex;
    gap: var(--space-3);
    padding: var(--space-3) var(--space-4);
    border: 1px solid var(--tone);
    border-radius: var(--radius-card);
  }
  .warning {
    --tone: var(--warn);
    background: var(--warn-soft);
  }
  .error {
    --tone: var(--bad);
    background: var(--bad-soft);
  }
  section > :global(svg) {
    flex: none;
    color: var(--tone);
  }
  div {
    min-width: 0;
    overflow-wrap: anywhere;
  }
</style>
