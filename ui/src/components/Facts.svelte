<script lang="ts" module>
  export type Fact = {
    term: string;
    /** An explanation of the term, shown as a tooltip. */
    gloss?: string;
    value: string;
    mono?: boolean;
    /** Adds a button that copies this text. If the value is hex, the button copies the value itself. */
    copy?: string;
    /** A line to show below the value. */
    note?: string;
  };
</script>

<script lang="ts">
  import { isHexValue } from "../lib/hex";
  import Copy from "./Copy.svelte";
  import HexText from "./HexText.svelte";
  import HexValue from "./HexValue.svelte";
  import Term from "./Term.svelte";

  /**
   * A list of labeled values. They're laid out as `tiles`, as compact `rows`, or for a `narrow` dialog with the label
   * on the left and the value on the right.
   */
  let { facts, layout = "tiles" }: { facts: readonly Fact[]; layout?: "tiles" | "rows" | "narrow" } = $props();
  /** A hex value that's longer than an address, such as a key, gets a whole row of tiles. */
  const ADDRESS_LENGTH = 42;
</script>

<dl class={layout}>
  <!-- A term can repeat, such as the name of two operators. -->
  {#each facts as { term, gloss, value, mono, copy, note }, position (position)}
    <div class={{ wide: isHexValue(value) && value.length > ADDRESS_LENGTH }}>
      <dt>
        {#if gloss === undefined}{term}{:else}<Term word={term} {gloss} />{/if}
      </dt>
      <dd class={{ number: mono }}>
        {#if isHexValue(value)}
          <HexValue {value} copyAs={copy === undefined ? undefined : term} />
        {:else}
          <HexText text={value} />{#if copy !== undefined}<Copy text={copy} what={term} />{/if}
        {/if}
        {#if note !== undefined}<p>{note}</p>{/if}
      </dd>
    </div>
  {/each}
</dl>

<style>
  dl {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(100%, 14rem), 1fr));
    gap: var(--space-4) var(--space-5);
  }
  .tiles > .wide {
    grid-column: 1 / -1;
  }
  .rows {
    grid-template-columns: fit-content(9rem) minmax(0, 1fr);
    gap: 0.125rem var(--space-3);
    align-items: baseline;
    font-size: var(--size-1);
  }
  .rows > div {
    display: contents;
  }
  .rows dt {
    line-height: inherit;
  }
  .narrow {
    grid-template-columns: 1fr;
    gap: var(--space-2);
  }
  .narrow > div {
    display: flex;
    justify-content: space-between;
    gap: var(--space-4);
  }
  .narrow dd {
    text-align: end;
  }
  dt {
    color: var(--text-muted);
    font-size: var(--size-1);
    line-height: 1.75;
  }
  dd {
    min-width: 0;
    overflow-wrap: anywhere;
  }
</style>
