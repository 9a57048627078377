<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Form from "../../components/Form.svelte";
  import TextField from "../../components/TextField.svelte";
  import { listIn } from "../../lib/input";
  import { t } from "../../lib/messages";
  import type { SettingsModel } from "../../model/settings.svelte";
  import Saved from "./Saved.svelte";

  /** Setting with a list of hosts or addresses in one line. */
  let {
    settings,
    label,
    hint,
    kept,
    off,
    save,
  }: {
    settings: SettingsModel;
    label: string;
    hint: string;
    kept: readonly string[];
    /** Label of the button that clears the list. */
    off: string;
    save: (list: string[]) => Promise<boolean>;
  } = $props();
  let typed = $state<string | null>(null);
  const before = $derived(kept.join(", "));
  const shown = $derived(typed ?? before);
  const named = $derived(listIn(shown));

  async function keep(list: string[]): Promise<void> {
    if (await save(list)) typed = null;
  }
</script>

<Form>
  <TextField {label} {hint} bind:value={() => shown, (text) => (typed = text)} />
  <div class="buttons gap-2">
    <Button
      submits
      disabled={settings.busy || named.join(", ") === before}
      label={t("node.saveOf", { what: label })}
      onclick={() => {
        void keep(named);
      }}
    >
      {t("node.save")}
    </Button>
    <Button
      disabled={settings.busy || before === ""}
      onclick={() => {
        void keep([]);
      }}
    >
      {off}
    </Button>
  </div>
  <Saved {settings} />
</Form>
