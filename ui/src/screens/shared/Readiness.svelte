<script lang="ts">
  import type { ClusterView } from "$api";

  import Card from "../../components/Card.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import Conditions from "../deposit/Conditions.svelte";
  import { hasBackup, isSame } from "../deposit/deposit";
  import { preventsDeposit } from "../deposit/progress";
  import PassphraseCheck from "../keys/PassphraseCheck.svelte";

  /** The checklist to complete before a shared stake's deposit. It's hidden once every item is done. */
  let { cluster }: { cluster: ClusterView } = $props();
  const { backend } = useApp();
  const keysQuery = new Query(backend, "keys");
  const clusterQuery = new Query(backend, "cluster");
  const id = $derived(cluster.id);
  $effect(() => {
    void keysQuery.ask({ cluster: id });
    void clusterQuery.ask({ cluster: id });
  });
  const hasTestedBackup = $derived((keysQuery.latest?.practised_ms ?? null) !== null);
  /** This waits for the node's reply, so that the checklist doesn't flash up while loading. */
  const needsBackup = $derived(!hasTestedBackup && (keysQuery.latest !== null || keysQuery.error !== null));
</script>

<PassphraseCheck {cluster} />
{#if needsBackup || cluster.seats.some((seat) => !hasBackup(seat) || !isSame(seat) || preventsDeposit(seat))}
  <Card quiet title={t("deposit.before")}>
    <Conditions {cluster} backup={hasTestedBackup} words={clusterQuery.latest?.cluster_words ?? []} />
  </Card>
{/if}
