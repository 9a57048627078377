<script lang="ts">
  import CopyIcon from "@lucide/svelte/icons/copy";
  import Eye from "@lucide/svelte/icons/eye";
  import EyeOff from "@lucide/svelte/icons/eye-off";
  import type { Snippet } from "svelte";

  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";

  /**
   * Shows a generated passphrase. The words start hidden, because operators often share their screen. `children` adds
   * more buttons.
   */
  let {
    words,
    isRevealed = $bindable(),
    children,
  }: { words: readonly string[]; isRevealed: boolean; children: Snippet } = $props();
  const MASK = "••••••";
  const app = useApp();
  const id = $props.id();
  const Icon = $derived(isRevealed ? EyeOff : Eye);

  function copy(): void {
    app.savedBackups.hasCopiedPassphrase = true;
    void app.copy(words.join(" "), t("backup.copied"));
  }
</script>

<div class="stack gap-2" role="group" aria-labelledby={id}>
  <p><strong {id}>{t("backup.generated")}</strong> {t("backup.writeDown")}</p>
  <div class="box stack gap-2">
    <div aria-live="polite">
      <ol class="words" aria-hidden={!isRevealed}>
        {#each words as word, index (index)}<li><span>{isRevealed ? word : MASK}</span></li>{/each}
      </ol>
    </div>
    <div class="buttons gap-2">
      <Button small onclick={() => (isRevealed = !isRevealed)}>
        <Icon size={15} aria-hidden="true" />
        {isRevealed ? t("backup.hideWords") : t("backup.showWords")}
      </Button>
      <Button small onclick={copy}>
        <CopyIcon size={15} aria-hidden="true" />
        {t("backup.copyWords")}
      </Button>
      {@render children()}
    </div>
  </div>
</div>

<style>
  .box {
    padding: var(--space-3);
    border: 1px solid var(--border);
    border-radius: var(--radius-card);
    background: var(--surface);
  }
  .words {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(7rem, 1fr));
    gap: var(--space-1);
    counter-reset: word;
  }
  li {
    padding: var(--space-1) var(--space-2);
    border-radius: var(--radius-input);
    background: var(--surface-2);
    white-space: nowrap;
    counter-increment: word;
  }
  li::before {
    content: counter(word);
    margin-inline-end: var(--space-2);
    color: var(--text-muted);
    font-size: var(--size-1);
  }
  span {
    font-family: var(--font-mono);
  }
</style>
