<script lang="ts">
  import { useApp } from "../../model/app.svelte";
  import { has } from "../../model/features";
  import DisclosureCard from "./DisclosureCard.svelte";

  /** One card for each cluster, because its operators differ. */
  const { node } = useApp();
  const clusters = $derived(
    (node.view?.clusters ?? []).filter((cluster) => has(cluster, "disclosure")).map(({ id, name }) => ({ id, name })),
  );
</script>

{#each clusters as { id, name } (id)}
  <DisclosureCard cluster={id} name={clusters.length > 1 ? name : null} />
{/each}
