<script lang="ts">
  import HexText from "../../components/HexText.svelte";
  import Notice from "../../components/Notice.svelte";

  /** Warnings in one box. Without any, it shows nothing. */
  let { warnings, tone = "warning" }: { warnings: readonly string[]; tone?: "warning" | "error" } = $props();
</script>

{#if warnings.length > 0}
  <Notice {tone}>
    <ul class="stack gap-2">
      {#each warnings as warning, position (position)}<li><HexText text={warning} /></li>{/each}
    </ul>
  </Notice>
{/if}

<style>
  li {
    white-space: pre-line;
  }
</style>
