<script lang="ts">
  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { gweiIn } from "../../model/currency";
  import { rowsIn, type MemberRow } from "./planned";
  import { partOf } from "./words";

  /**
   * The fields for planning a shared stake: each member's wallet and contribution ("part"). The `wallets` and `parts`
   * strings have one line per member.
   */
  let {
    network,
    members,
    wallets = $bindable(),
    parts = $bindable(),
  }: { network: string; members: number; wallets: string; parts: string } = $props();
  const { rehearsal } = useApp();
  const id = $props.id();
  const rows = $derived(rowsIn({ wallets, parts }, members));
  const totalGwei = $derived(rows.reduce((sum, { part }) => sum + BigInt(gweiIn(network, part) ?? 0), 0n));
  const practiceWallets = $derived(rehearsal.state?.wallets ?? []);

  /** A column's new value, after the entry in row `at` has been replaced with `text`. */
  function withEntry(column: keyof MemberRow, at: number, text: string): string {
    return rows.map((row, index) => (index === at ? text : row[column])).join("\n");
  }
</script>

<div class="members">
  <strong class="wallets">{t("shared.column.wallet")}</strong>
  <strong>{t("shared.planning.part")}</strong>
  {#each rows as row, n (n)}
    <!-- Friends are numbered by their seats, and the organizer has seat 1. -->
    {const seat = $derived(n + 1)}
    <label for="{id}-{n}">{n === 0 ? t("shared.ownWallet") : t("shared.planning.friend", { n: seat })}</label>
    <input
      id="{id}-{n}"
      type="text"
      class="number"
      placeholder="0x…"
      spellcheck="false"
      autocomplete="off"
      bind:value={() => row.wallet, (text) => (wallets = withEntry("wallet", n, text))}
    />
    <input
      type="text"
      inputmode="decimal"
      aria-label={n === 0 ? t("shared.mine.part") : t("shared.planning.partOf", { n: seat })}
      bind:value={() => row.part, (text) => (parts = withEntry("part", n, text))}
    />
  {/each}
</div>
<div class="row sum">
  {#if practiceWallets.length > 0}
    <Button small onclick={() => (wallets = practiceWallets.map(({ address }) => address).join("\n"))}>
      {t("shared.practice.use")}
    </Button>
  {:else}
    <p class="small muted">{t("shared.planning.hint")}</p>
  {/if}
  <p role="status"><strong>{t("shared.planning.total", { total: partOf({ part: String(totalGwei) }) })}</strong></p>
</div>

<style>
  .members {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr) 5rem;
    gap: var(--space-2);
    align-items: center;
  }
  .wallets {
    grid-column: 2;
  }
  input {
    width: 100%;
  }
  .number {
    font-size: var(--size-1);
  }
  .sum {
    justify-content: space-between;
  }
</style>
