<script lang="ts">
  import type { Snippet } from "svelte";

  import Button from "../../components/Button.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import TextField from "../../components/TextField.svelte";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";

  /**
   * Asks where some keystores are: in a folder on the node's computer or, if that's a server, in files on this one.
   * Only one of `folder` and `files` is ever set. `children` suggests folders.
   */
  let {
    label,
    folder = $bindable(),
    files = $bindable(),
    children,
  }: { label: string; folder: string; files: string[]; children?: Snippet } = $props();

  const { backend, server } = useApp();
  let chosenHolder = $state<"server" | "app" | null>(null);
  const holder = $derived(chosenHolder ?? (server.isUsed && folder === "" ? "app" : "server"));

  function setHolder(chosen: "server" | "app"): void {
    chosenHolder = chosen;
    folder = "";
    files = [];
  }

  async function chooseFiles(): Promise<void> {
    const chosen = (await backend.app?.chooseFiles()) ?? files;
    setHolder("app");
    files = chosen;
  }
</script>

{#if server.name !== null}
  <div>
    <Segmented
      legend={t("split.holder")}
      options={[
        { value: "server", label: t("split.holder.server", { name: server.name }) },
        { value: "app", label: t("split.holder.app") },
      ]}
      value={holder}
      onchange={setHolder}
    />
  </div>
{/if}
{#if holder === "app"}
  <div class="row">
    <Button onclick={() => void chooseFiles()}>{t("split.files.choose")}</Button>
    <p role="status">{files.length === 0 ? "" : count("split.files.chosen", files.length)}</p>
  </div>
  <p class="small muted">{t("split.files.hint")}</p>
{:else}
  {@render children?.()}
  <TextField
    required
    mono
    choose={{ what: "folder" }}
    {label}
    hint={t("ssv.keystoresHint")}
    onfocus={() => (chosenHolder = "server")}
    bind:value={folder}
  />
{/if}
