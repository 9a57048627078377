<script lang="ts">
  import HexValue from "../../components/HexValue.svelte";
  import { short } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { isSameAddress } from "../forming/plan";

  /**
   * Lists a shared stake's wallets with their contributions ("parts"), and highlights the user's `own`. Addresses are
   * abbreviated unless `isWhole` is set, so that the user has to copy theirs from their wallet instead of from here.
   */
  let {
    members,
    own,
    isWhole = false,
  }: { members: readonly { wallet: string; part: string }[]; own: string | null; isWhole?: boolean } = $props();
</script>

<ul class={isWhole ? "lines" : "tiles"} aria-label={t("shared.members")}>
  {#each members as { wallet, part } (wallet)}
    {const isOwn = $derived(own !== null && isSameAddress(own, wallet))}
    <li class={{ own: isOwn }}>
      <strong>{isOwn ? t("seats.you", { name: part }) : part}</strong>
      {#if isWhole}<HexValue value={wallet} />{:else}<span class="number muted">{short(wallet)}</span>{/if}
    </li>
  {/each}
</ul>

<style>
  .tiles {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(7.5rem, 1fr));
    gap: var(--space-2);
  }
  li {
    display: flex;
    flex-wrap: wrap;
    justify-content: space-between;
    align-items: baseline;
    padding: var(--space-1) var(--space-3);
    border-radius: var(--radius-input);
    background: var(--surface-2);
    overflow-wrap: anywhere;
  }
  .lines {
    overflow: hidden;
    border-radius: var(--radius-input);
    font-size: var(--size-1);
  }
  .lines li {
    padding-block: 1px;
    border-radius: 0;
  }
  .tiles li {
    flex-direction: column;
  }
  .own {
    background: var(--accent-soft);
  }
  .number {
    font-size: var(--size-1);
  }
</style>
