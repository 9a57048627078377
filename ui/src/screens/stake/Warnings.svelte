<script lang="ts">
  import HexText from "../../components/HexText.svelte";
  import Notice from "../../components/Notice.svelte";

  /** Shows a list of warnings in one box, or nothing if the list is empty. */
  let {
    warnings,
    tone = "warning",
    title,
  }: { warnings: readonly string[]; tone?: "warning" | "error"; title?: string } = $props();
</script>

{#if warnings.length > 0}
  <Notice {tone}>
    {#if title !== undefined}<strong>{title}</strong>{/if}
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
