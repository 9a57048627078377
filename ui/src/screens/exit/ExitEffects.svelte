<script lang="ts">
  import type { ClusterView, ValidatorDetail } from "$api";

  import Card from "../../components/Card.svelte";
  import HexValue from "../../components/HexValue.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { operatorName } from "../../model/words";
  import ForcedExit from "../stake/ForcedExit.svelte";

  /** Explains what a voluntary exit involves: that it's permanent, who has to sign it, and where the stake goes. */
  let { validators, cluster }: { validators: readonly ValidatorDetail[]; cluster: ClusterView } = $props();

  const addresses = $derived([...new Set(validators.map((one) => one.withdrawal_address))]);
  const charonOperators = $derived(cluster.seats.filter(({ client }) => client === "charon").map(operatorName));
</script>

<Card title={t("exit.what")} quiet>
  <ol>
    <li><strong>{t("exit.final")}</strong> {t("exit.finalText")}</li>
    <li>
      <strong>{t("exit.takes", { needed: cluster.threshold, operators: cluster.seats.length })}</strong>
      {t("exit.takesText")}
      {#if charonOperators.length > 0}
        <span class="muted">{t("exit.charon", { names: charonOperators.join(", ") })}</span>
        <a href={href({ name: "settings", tab: "privacy", part: "obol-api" })}>{t("obolApi.title")}</a>.
      {/if}
      <ForcedExit cluster={cluster.id} />
    </li>
    <li><strong>{t("exit.duties")}</strong> {t("exit.dutiesText")}</li>
    <li>
      <strong>{t("exit.ether")}</strong>
      {t(cluster.shared === undefined ? "exit.etherText" : "shared.leaving.payout")}
      {#each addresses as address (address)}
        <span class="address"><HexValue value={address} copyAs={t("exit.address")} /></span>
      {/each}
    </li>
  </ol>
</Card>

<style>
  ol {
    display: grid;
    gap: var(--space-3);
    max-width: 90ch;
    padding-inline-start: 1.25rem;
    list-style: decimal;
  }
  .address {
    display: block;
    overflow-wrap: anywhere;
  }
</style>
