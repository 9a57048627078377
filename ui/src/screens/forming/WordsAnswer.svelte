<script lang="ts">
  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";

  /** Result of a comparison of words. */
  let { disabled, onmatch }: { disabled: boolean; onmatch: () => void } = $props();
  let differs = $state(false);
</script>

<div class="buttons">
  <Button kind="first" {disabled} onclick={onmatch}>{t("confirmWords.same")}</Button>
  <Button onclick={() => (differs = true)}>{t("confirmWords.differs")}</Button>
</div>
{#if differs}<p role="alert"><strong>{t("confirmWords.stop")}</strong></p>{/if}
