<script lang="ts">
  import type { Snippet } from "svelte";

  import Head from "../../components/Head.svelte";

  /** Screen with one question, in a narrow column. */
  let {
    title,
    sentence,
    wide = false,
    children,
  }: { title: string; sentence?: string | undefined; wide?: boolean; children: Snippet } = $props();
</script>

<div class="question" class:wide>
  <Head {title} {sentence} />
  <div class="stack gap-4">{@render children()}</div>
</div>

<style>
  .question {
    max-width: 40rem;
    margin-inline: auto;
    overflow-wrap: anywhere;
  }
  .wide {
    max-width: 56rem;
  }
  .question :global(h1) {
    font-size: var(--size-6);
  }
</style>
