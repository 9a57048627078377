<script lang="ts">
  import X from "@lucide/svelte/icons/x";
  import type { Snippet } from "svelte";
  import type { Attachment } from "svelte/attachments";

  import { focusDialog, focusTitle } from "../lib/focus";
  import { t } from "../lib/messages";
  import { useApp } from "../model/app.svelte";
  import TitleRegion from "./TitleRegion.svelte";

  /** A modal `<dialog>`, which traps the focus and closes on Escape. The previous focus is restored afterwards. */
  let {
    title,
    side = false,
    context,
    onclose,
    children,
  }: {
    title: string;
    /** Whether to show the dialog as a full-height drawer at the right edge. */
    side?: boolean;
    /**
     * A line above the title. If the user has several nodes, it names this page's node by default. Pass `null` if the
     * title already does.
     */
    context?: string | null;
    onclose: () => void;
    children: Snippet;
  } = $props();
  const { nodes, practice } = useApp();
  const contextId = $props.id();
  const contextLine = $derived.by(() => {
    if (context !== undefined) return context;
    return nodes.areSeveral ? t("nodes.on", { name: nodes.shownName }) : null;
  });

  const openAsModal: Attachment<HTMLDialogElement> = (dialog) => {
    const previousFocus = document.activeElement;
    dialog.showModal();
    // Unless the content requests the focus, the browser puts it in the header. Move it somewhere more useful.
    if (document.activeElement?.matches("header > *") === true) focusDialog(dialog);
    return () => {
      dialog.close();
      // The browser doesn't restore the focus when a dialog is removed. The button that opened it may be gone too.
      if (previousFocus instanceof HTMLElement && previousFocus.isConnected) previousFocus.focus();
      else focusTitle();
    };
  };
</script>

<dialog
  {@attach openAsModal}
  class={{ side }}
  aria-label={title}
  aria-describedby={contextLine === null ? undefined : contextId}
  oncancel={(event) => {
    event.preventDefault();
    onclose();
  }}
  onmousedown={(event) => {
    // Close on a backdrop click, which is the only kind that targets the dialog itself. Ignore the second click of a
    // double click, which was aimed at the button that opened the dialog.
    if (event.target === event.currentTarget && event.detail < 2) onclose();
  }}
>
  {#if practice !== null}<p class="practice small">{t("demo.dialog")}</p>{/if}
  {#if contextLine !== null}<p id={contextId} class="context small">{contextLine}</p>{/if}
  <div class="sheet">
    <header>
      <TitleRegion {title}>{#snippet children(id)}<h2 {id}>{title}</h2>{/snippet}</TitleRegion>
      <button type="button" class="close" aria-label={t("dialog.close")} onclick={onclose}>
        <X size={20} aria-hidden="true" />
      </button>
    </header>
    <div class="body">{@render children()}</div>
  </div>
</dialog>

<style>
  dialog {
    width: min(34rem, calc(100vw - 2rem));
    max-height: calc(100vh - 2rem);
    padding: 0;
    border: 1px solid var(--border);
    border-radius: var(--radius-card);
    background: var(--surface);
    color: var(--text);
    box-shadow: var(--shadow-dialog);
    --behind: var(--surface);
  }
  dialog::backdrop {
    background: var(--shade);
  }
  .side {
    width: min(27rem, 100vw);
    height: 100vh;
    max-height: 100vh;
    margin: 0 0 0 auto;
    border-width: 0 0 0 1px;
    border-radius: var(--radius-card) 0 0 var(--radius-card);
  }
  .practice {
    max-width: none;
    padding: var(--space-1) var(--space-5);
    background: var(--info);
    color: var(--on-info);
  }
  .sheet {
    padding: var(--space-5);
  }
  /* The line takes the place of the padding, so that the dialog gets no taller. */
  .context {
    max-width: none;
    padding: 0 var(--space-5);
    background: var(--surface-2);
    font-weight: 600;
    line-height: 1.25rem;
    overflow-wrap: anywhere;
  }
  .context + .sheet {
    padding-top: var(--space-1);
  }
  header {
    display: flex;
    align-items: flex-start;
    justify-content: space-between;
    gap: var(--space-4);
    margin-bottom: var(--space-4);
  }
  h2 {
    overflow-wrap: anywhere;
  }
  .close {
    display: grid;
    place-items: center;
    flex: none;
    width: 2rem;
    height: 2rem;
    margin: -0.25rem -0.375rem 0 0;
    padding: 0;
    border: 0;
    border-radius: var(--radius-input);
    background: none;
    color: var(--text-muted);
  }
  .close:hover {
    background: var(--surface-2);
    color: var(--text);
  }
</style>
