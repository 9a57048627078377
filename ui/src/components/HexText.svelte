<script lang="ts">
  import { isHexValue, splitAtHexValues } from "../lib/hex";
  import HexValue from "./HexValue.svelte";

  /** A text whose addresses, hashes and keys are shown as `HexValue`. */
  let { text }: { text: string } = $props();
</script>

{#each splitAtHexValues(text) as piece, position (position)}
  {#if isHexValue(piece)}<HexValue value={piece} />{:else}{piece}{/if}
{/each}
