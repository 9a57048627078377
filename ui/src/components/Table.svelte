<script lang="ts">
  import type { Snippet } from "svelte";

  /** Table that scrolls sideways if it is wide, so that the page never does. It can take the focus only when it scrolls. */
  let {
    label,
    caption,
    columns = [],
    head,
    children,
  }: {
    label: string;
    /** Caption. One that equals the label is for screen readers only. */
    caption?: string;
    columns?: readonly string[];
    /** Cells of the first row, in place of `columns`. */
    head?: Snippet;
    /** Rows. */
    children: Snippet;
  } = $props();
  let outer = $state(0);
  let inner = $state(0);
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<div class="outer" bind:clientWidth={outer} role="group" aria-label={label} tabindex={inner > outer ? 0 : undefined}>
  <div class="inner" bind:clientWidth={inner}>
    <table>
      {#if caption !== undefined}<caption class={{ aside: caption === label }}>{caption}</caption>{/if}
      <thead>
        <tr>
          {#each columns as column (column)}<th scope="col">{column}</th>{/each}
          {@render head?.()}
        </tr>
      </thead>
      <tbody>{@render children()}</tbody>
    </table>
  </div>
</div>

<style>
  .outer {
    position: relative;
    overflow-x: auto;
    /* Otherwise Tab does not scroll to a control of which only an edge is in view. */
    scroll-padding-inline: 40%;
  }
  .inner {
    min-width: min-content;
  }
</style>
