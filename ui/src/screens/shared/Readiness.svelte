<script lang="ts">
  import type { ClusterView } from "$api";

  import Card from "../../components/Card.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import Conditions from "../deposit/Conditions.svelte";
  import { hasBackup, isSame } from "../deposit/deposit";
  import { preventsDeposit } from "../deposit/progress";

  /** Checklist before the deposit, while an item is open. */
  let { cluster }: { cluster: ClusterView } = $props();
  const { backend } = useApp();
  const keys = new Query(backend, "keys");
  const facts = new Query(backend, "cluster");
  const id = $derived(cluster.id);
  $effect(() => {
    void keys.ask({ cluster: id });
    void facts.ask({ cluster: id });
  });
  const backup = $derived(keys.latest?.practised_ms !== null);
</script>

{#if !backup || cluster.seats.some((seat) => !hasBackup(seat) || !isSame(seat) || preventsDeposit(seat))}
  <Card quiet title={t("deposit.before")}>
    <Conditions {cluster} {backup} words={facts.latest?.cluster_words ?? []} />
  </Card>
{/if}
