<script lang="ts">
  import type { DisclosureLine } from "$api";
  import { untrack } from "svelte";

  import Button from "../../components/Button.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import Form from "../../components/Form.svelte";
  import Switch from "../../components/Switch.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { isTyped, type DisclosureModel } from "../../model/disclosure.svelte";

  /** A fact with its content and its switch. The owner types in what the node cannot know. */
  let { line, model }: { line: DisclosureLine; model: DisclosureModel } = $props();
  const { fact } = $derived(line);
  let typed = $state(untrack(() => line.text));
  let open = $state(false);

  async function save(): Promise<void> {
    if (await model.change([{ fact, told: true, value: typed.trim() }])) open = false;
  }
</script>

<div class="stack gap-2">
  <Switch
    label={line.title}
    on={line.told}
    busy={model.busy}
    onchange={(told) => void model.change([{ fact, told, value: null }])}
  >
    <p class="content">{line.text === "" ? t("disclosure.nothing") : line.text}</p>
  </Switch>
  {#if isTyped(fact)}
    <Disclosure title={t("disclosure.change", { fact: line.title })} bind:open>
      <Form>
        <TextField label={line.title} hint={fact === "wake" ? t("disclosure.wakeHint") : null} bind:value={typed} />
        <div>
          <Button submits disabled={model.busy || typed.trim() === ""} onclick={() => void save()}>
            {t("disclosure.tell")}
          </Button>
        </div>
      </Form>
    </Disclosure>
  {/if}
</div>

<style>
  .content {
    overflow-wrap: anywhere;
  }
</style>
