<script lang="ts">
  import type { Snippet } from "svelte";

  import Button from "./Button.svelte";
  import CallProgress from "./CallProgress.svelte";

  /** Button at the end of a form. The line above it shows what is missing, or what the button does. */
  let {
    kind = "plain",
    busy,
    missing,
    next = "",
    working = null,
    announced = false,
    onclick,
    children,
  }: {
    kind?: "plain" | "first";
    busy: boolean;
    /** Missing input; `null` if the form is complete. */
    missing: string | null;
    /** Consequence of a click. */
    next?: string;
    /** Text to show instead while busy. */
    working?: string | null;
    /** Whether screen readers announce changes of the line. */
    announced?: boolean;
    onclick: () => void;
    children: Snippet;
  } = $props();
  const id = $props.id();
  const line = $derived(busy && working !== null ? working : (missing ?? next));
</script>

<p {id} class="small muted" role={announced ? "status" : undefined}>{line}</p>
<div>
  <Button submits {kind} disabled={busy || missing !== null} describedby={id} {onclick}>{@render children()}</Button>
  {#if busy}<CallProgress />{/if}
</div>

<style>
  p {
    max-width: 46rem;
  }
</style>
