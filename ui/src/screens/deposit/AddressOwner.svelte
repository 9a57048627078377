<script lang="ts">
  import type { ClusterView } from "$api";
  import { tick, type Snippet } from "svelte";

  import Button from "../../components/Button.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import { focusScreen } from "../../lib/focus";
  import { short } from "../../lib/format";
  import { t } from "../../lib/messages";
  import type { Owner } from "../../model/withdrawal-owner.svelte";
  import { useApp } from "../../model/app.svelte";
  import { announcements } from "./deposit";

  /**
   * Asks once whether the withdrawal address is the user's, and lets them change the answer. `children` are the ways
   * to pay, which are folded away for anyone but the owner. The addresses are abbreviated, because a payer must take
   * theirs from a wallet.
   */
  let {
    cluster,
    owner,
    canChange,
    addresses,
    children,
  }: { cluster: ClusterView; owner: Owner; canChange: boolean; addresses: readonly string[]; children: Snippet } =
    $props();

  const { withdrawalOwners } = useApp();
  const address = $derived([...new Set(addresses)].map(short).join(", "));

  function answer(chosen: "user" | "other"): void {
    withdrawalOwners.answer(cluster, chosen);
    // The button disappears, and the page gets a new title.
    void tick().then(focusScreen);
  }
</script>

{#snippet choice(chosen: "user" | "other", label: string, kind: "first" | "plain" | "quiet")}
  <Button
    {kind}
    small={owner !== "unknown"}
    onclick={() => {
      answer(chosen);
    }}
  >
    {label}
  </Button>
{/snippet}

{#if owner === "unknown"}
  <p><strong>{t("owner.question", { address })}</strong></p>
  <p>{t("owner.hint")}</p>
  <div class="buttons gap-2">
    {@render choice("other", t("owner.no"), "first")}
    {@render choice("user", t("owner.yes"), "plain")}
  </div>
{:else if owner === "other"}
  {#each announcements(cluster).others as { name, word } (word.seat)}
    <p role="status"><strong>{t(word.made ? "activation.otherMade" : "activation.otherMakes", { name })}</strong></p>
  {/each}
  <div class="row">
    <p>{t("owner.other", { address })}</p>
    {@render choice("user", t("owner.isMine"), "plain")}
  </div>
  <Disclosure title={t("owner.payAnyway")}>
    <p><strong>{t("owner.gift")}</strong></p>
    {@render children()}
  </Disclosure>
{:else}
  {@render children()}
  {#if canChange}<div>{@render choice("other", t("owner.isNotMine"), "quiet")}</div>{/if}
{/if}
