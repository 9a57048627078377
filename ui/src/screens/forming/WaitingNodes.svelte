<script lang="ts">
  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";

  /** Buttons that switch the window to the user's other nodes whose setup is waiting for them. */
  const { nodes } = useApp();
  const waiting = $derived(nodes.list.filter(({ isShown, isWaiting }) => isWaiting && !isShown));
</script>

{#if waiting.length > 0}
  <div class="row">
    <p>{t("ownSeat.waiting")}</p>
    {#each waiting as { id, name } (id)}
      <Button small label={t("ownSeat.switchTo", { name })} onclick={() => void nodes.show(id)}>{name}</Button>
    {/each}
  </div>
{/if}
