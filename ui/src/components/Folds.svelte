<script lang="ts">
  import type { Snippet } from "svelte";

  import { provideFoldList } from "./folds";

  /** Shows each card inside as one row that opens. `linked`: titles of the cards that the address leads to. */
  let { linked = [], children }: { linked?: readonly string[]; children: Snippet } = $props();
  provideFoldList({
    get linked() {
      return linked;
    },
  });
</script>

<div>{@render children()}</div>
