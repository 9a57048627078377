<script lang="ts">
  import type { Snippet } from "svelte";

  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";

  /**
   * The buttons with which the user says whether their words match the other operators'. They stay in view below a long
   * plan. `children` can add a checkbox that has to be checked first.
   */
  let { disabled, onmatch, children }: { disabled: boolean; onmatch: () => void; children?: Snippet } = $props();

  const { ownComputers } = useApp();

  let differs = $state(false);
</script>

<div class="stack gap-2 sticks">
  {@render children?.()}
  <div class="row">
    <Button kind="first" {disabled} onclick={onmatch}>{t("confirmWords.same")}</Button>
    <Button onclick={() => (differs = true)}>{t("confirmWords.differs")}</Button>
    <p class="small muted">{t("confirmWords.noSecret")}</p>
  </div>
  {#if differs}<p role="alert"><strong>{ownComputers.t("confirmWords.stop")}</strong></p>{/if}
</div>

<style>
  .row p {
    flex: 1 1 12rem;
  }
</style>
