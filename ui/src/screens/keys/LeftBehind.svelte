<script lang="ts">
  /** Parts of the node that a backup or an import lacks. A node of an earlier version names none. */
  let { reply }: { reply: { left_behind?: string[] } | null } = $props();
</script>

{#each reply?.left_behind ?? [] as sentence (sentence)}<p>{sentence}</p>{/each}

<style>
  p {
    overflow-wrap: anywhere;
  }
</style>
