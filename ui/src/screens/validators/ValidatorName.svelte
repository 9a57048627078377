<script lang="ts">
  import Pencil from "@lucide/svelte/icons/pencil";
  import type { Attachment } from "svelte/attachments";

  import { asUiError } from "../../backend/errors";
  import Copy from "../../components/Copy.svelte";
  import HexValue from "../../components/HexValue.svelte";
  import { short } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import ExplorerLink from "./ExplorerLink.svelte";

  /** Name and key of a validator. The name can be changed in place. `isWhole`: someone may compare the key. */
  let { pubkey, isWhole = false }: { pubkey: string; isWhole?: boolean } = $props();
  const app = useApp();
  const label = $derived(app.validators.labelOf(pubkey));
  const showsWholeKey = $derived(isWhole || app.preferences.technical);
  /** New name while it is typed. */
  let typed = $state<string | null>(null);

  /** Whether a key ended the typing. The focus then returns to the button. */
  let returns = false;

  const focused: Attachment<HTMLInputElement> = (input) => {
    input.focus();
    input.select();
  };
  const returned: Attachment<HTMLButtonElement> = (button) => {
    if (returns) button.focus();
    returns = false;
  };

  async function save(): Promise<void> {
    if (typed === null || typed.trim() === (label ?? "")) {
      typed = null;
      return;
    }
    try {
      await app.validators.change({ labels: [{ pubkey, label: typed }] });
      typed = null;
    } catch (thrown) {
      const { message, remedy } = asUiError(thrown);
      app.toasts.show(`${message} ${remedy}`);
    }
  }

  function onkeydown(event: KeyboardEvent): void {
    if (event.key !== "Enter" && event.key !== "Escape") return;
    event.preventDefault();
    returns = true;
    if (event.key === "Enter") void save();
    else typed = null;
  }
</script>

<span class={["validator", { whole: showsWholeKey }]}>
  {#if typed !== null}
    <input
      type="text"
      autocomplete="off"
      aria-label={t("validator.newName", { key: short(pubkey) })}
      {@attach focused}
      bind:value={() => typed ?? "", (text) => (typed = text)}
      onblur={() => {
        // The removed field loses the focus as well.
        if (typed !== null) returns = false;
        void save();
      }}
      {onkeydown}
    />
  {:else}
    {#if label !== null}<strong>{label}</strong>{/if}
    {#if showsWholeKey}
      <HexValue value={pubkey} copyAs={t("deposit.key")} />
    {:else}
      <span class="number" title={pubkey}>{short(pubkey)}</span><Copy text={pubkey} what={t("deposit.key")} />
    {/if}
    <button
      type="button"
      aria-label={t("validator.rename", { key: short(pubkey) })}
      {@attach returned}
      onclick={() => (typed = label ?? "")}
    >
      <Pencil size={15} aria-hidden="true" />
    </button>
  {/if}
  <ExplorerLink kind="validator" id={pubkey} what={t("validator.this")} />
</span>

<style>
  .validator {
    overflow-wrap: break-word;
  }
  .whole {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
  }
  strong {
    margin-inline-end: var(--space-2);
  }
  input {
    max-width: 14rem;
  }
  button {
    display: inline-grid;
    place-items: center;
    width: 2rem;
    height: 2rem;
    margin-block: -0.5rem;
    padding: 0;
    border: 0;
    border-radius: var(--radius-input);
    background: none;
    color: var(--text-muted);
    vertical-align: middle;
  }
  button:hover {
    background: var(--surface-2);
    color: var(--text);
  }
</style>
