<script lang="ts" generics="T extends string">
  /** A segmented control: a row of radio buttons that look like a single switch. */
  let {
    legend,
    options,
    value,
    onchange,
  }: {
    legend: string;
    options: readonly { value: T; label: string }[];
    value: T;
    onchange: (value: T) => void;
  } = $props();
  const name = $props.id();
  /** Whether the keyboard is in use. We track this because WebKit drops `:focus-visible` after an arrow key. */
  let usesKeys = $state(false);

  /**
   * Reports the choice, and then resets the radio buttons to match `value`. The change may fail, and the user couldn't
   * retry it if its radio button stayed checked.
   */
  function choose(chosen: T, button: HTMLInputElement): void {
    onchange(chosen);
    for (const radio of button.closest("fieldset")?.querySelectorAll("input") ?? [])
      radio.checked = radio.value === value;
  }
</script>

<fieldset class={{ keys: usesKeys }}>
  <legend class="aside">{legend}</legend>
  {#each options as option (option.value)}
    <label>
      <input
        type="radio"
        {name}
        value={option.value}
        checked={option.value === value}
        onkeydown={() => (usesKeys = true)}
        onpointerdown={() => (usesKeys = false)}
        onchange={(event) => {
          choose(option.value, event.currentTarget);
        }}
      />
      <span>{option.label}</span>
    </label>
  {/each}
</fieldset>

<style>
  fieldset {
    display: inline-flex;
    flex-wrap: wrap;
    width: fit-content;
    min-width: 0;
    margin: 0;
    padding: 2px;
    border: 1px solid var(--border-strong);
    border-radius: calc(var(--radius-input) + 2px);
    background: var(--surface);
  }
  label {
    position: relative;
    cursor: pointer;
  }
  input {
    position: absolute;
    inset: 0;
    width: 100%;
    height: 100%;
    margin: 0;
    opacity: 0;
    cursor: pointer;
  }
  span {
    display: flex;
    align-items: center;
    min-height: 1.875rem;
    padding: 0 var(--space-3);
    border-radius: var(--radius-input);
    font-size: var(--size-1);
    font-weight: 600;
    color: var(--text-muted);
  }
  input:checked + span {
    background: var(--accent-soft);
    color: var(--text);
    box-shadow: inset 0 0 0 1px var(--accent);
  }
  input:hover + span {
    color: var(--text);
  }
  .keys input:focus + span,
  input:focus-visible + span {
    outline: 2px solid var(--focus);
    outline-offset: 2px;
  }
  @media (forced-colors: active) {
    input:checked + span {
      outline: 2px solid SelectedItem;
    }
  }
</style>
