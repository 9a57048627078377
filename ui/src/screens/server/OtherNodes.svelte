<script lang="ts">
  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { NodeState } from "../../model/nodes.svelte";
  import { isStillInSetup } from "../../model/setup";

  /**
   * Points from a server that can't be reached to the user's other nodes that respond and have a cluster. The list of
   * nodes doesn't say which cluster that is, so the text promises nothing.
   */
  const { node, nodes } = useApp();
  const RESPONDING: readonly NodeState[] = ["healthy", "working", "degraded", "needs_you", "not_signing"];
  const others = $derived(
    nodes.list.filter(({ isShown, isEmpty, state }) => !isShown && !isEmpty && RESPONDING.includes(state)),
  );
  const mayBeSigning = $derived(node.view === null || (node.hasClusters && !isStillInSetup(node.view)));
</script>

{#if mayBeSigning && others.length > 0}
  <div class="row">
    <p>{t("connection.otherNodes")}</p>
    {#each others as { id, name } (id)}
      <Button small label={t("ownSeat.switchTo", { name })} onclick={() => void nodes.show(id)}>{name}</Button>
    {/each}
  </div>
{/if}
