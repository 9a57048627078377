<script lang="ts">
  import type { Snippet } from "svelte";

  /** Fields with one button that sends them: see `submits` of Button. Enter in a field presses it. */
  let { children }: { children: Snippet } = $props();
</script>

<form
  class="stack"
  novalidate
  onsubmit={(event) => {
    event.preventDefault();
  }}
>
  {@render children()}
</form>
