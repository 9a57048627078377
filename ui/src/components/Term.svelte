<script lang="ts">
  /** Technical term with its meaning as a tooltip, on hover and on focus. Escape hides it. */
  let { word, gloss }: { word: string; gloss: string } = $props();
  const id = $props.id();
  let hidden = $state(false);
</script>

<span class="around">
  <button
    type="button"
    aria-describedby={id}
    onpointerenter={() => (hidden = false)}
    onfocus={() => (hidden = false)}
    onkeydown={(event) => {
      if (event.key === "Escape") hidden = true;
    }}
  >
    {word}
  </button><span {id} role="tooltip" class={{ hidden }}>{gloss}</span>
</span>

<style>
  .around {
    position: relative;
    display: inline-block;
  }
  button {
    padding: 0;
    border: 0;
    background: none;
    text-decoration: underline dotted;
    text-underline-offset: 0.25em;
    cursor: help;
  }
  [role="tooltip"] {
    position: absolute;
    z-index: 5;
    bottom: calc(100% + 6px);
    left: 0;
    width: max-content;
    max-width: min(17rem, 60vw);
    padding: var(--space-2) var(--space-3);
    border: 1px solid var(--border-strong);
    border-radius: var(--radius-input);
    background: var(--surface);
    color: var(--text);
    font-family: var(--font-body);
    font-size: var(--size-1);
    font-weight: 400;
    line-height: 1.5;
    white-space: normal;
    display: none;
  }
  /* Bridges the gap between the word and the tooltip, so that the pointer can cross it without closing the tooltip. */
  [role="tooltip"]::after {
    content: "";
    position: absolute;
    inset: 100% 0 auto;
    height: 8px;
  }
  .around:hover [role="tooltip"]:not(.hidden),
  button:focus-visible + [role="tooltip"]:not(.hidden) {
    display: block;
  }
</style>
