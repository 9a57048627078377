<script lang="ts">
  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import Words from "../forming/Words.svelte";

  /** Words that the user compares with the other operators'. `stop` says what to do if they differ. */
  let {
    words,
    act,
    stop,
    disabled = false,
    onmatch,
  }: { words: readonly string[]; act: string; stop: string; disabled?: boolean; onmatch: () => void } = $props();
  let differs = $state(false);
</script>

<Words {words} />
<div class="row sticks">
  <Button kind="first" {disabled} onclick={onmatch}>{act}</Button>
  <Button onclick={() => (differs = true)}>{t("confirmWords.differs")}</Button>
  <p class="small muted">{t("confirmWords.noSecret")}</p>
</div>
{#if differs}<p role="alert"><strong>{stop}</strong></p>{/if}
