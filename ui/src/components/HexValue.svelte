<script lang="ts">
  import { groupsOf, isValidatorKey } from "../lib/hex";
  import Copy from "./Copy.svelte";

  /** A whole address, hash or key, in groups that people can read to each other. */
  let {
    value,
    copyAs,
  }: {
    value: string;
    /** If set, adds a copy button that refers to the value by this name. */
    copyAs?: string | undefined;
  } = $props();
</script>

<span class={{ key: isValidatorKey(value), copyable: copyAs !== undefined }}>
  <span class="hex">
    {#each groupsOf(value) as group, position (position)}<span>{group}</span>{/each}
  </span>{#if copyAs !== undefined}<Copy text={value} what={copyAs} />{/if}
</span>

<style>
  .hex {
    font-family: var(--font-mono);
    font-size: var(--size-1);
    font-variant-ligatures: none;
    font-weight: 400;
    -webkit-user-select: all;
    user-select: all;
  }
  /* The gaps are margins, so a selection is copied without spaces. */
  .hex > span {
    display: inline-block;
    margin-inline-end: 0.75ch;
  }
  .hex > :last-child {
    margin-inline-end: 0;
  }
  /* The button stays beside the value. Its padding may overhang, so that it doesn't make an address wrap. */
  .copyable {
    display: inline-flex;
    align-items: center;
  }
  .copyable > :global(button) {
    flex: none;
    margin-inline-end: -0.5rem;
  }
  .key {
    display: flex;
    align-items: center;
  }
  /* A key always wraps into two lines of twelve groups, so that people comparing it see the same lines. */
  .key > .hex {
    max-width: 61ch;
    padding-inline-start: 2.75ch;
  }
  .key > .hex > :first-child {
    margin-inline-start: -2.75ch;
  }
</style>
