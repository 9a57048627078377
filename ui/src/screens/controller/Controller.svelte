<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import Notice from "../../components/Notice.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { SettingsModel } from "../../model/settings.svelte";
  import Saved from "../node/Saved.svelte";

  /**
   * Explains who controls a withdrawal address, and so who can take the stake. For a Safe, for example, that's its
   * owners. Nothing is shown until the node has replied, so this lookup never holds up a page.
   */
  let {
    address,
    network = null,
    wantsSafe = false,
    onlyWarning = false,
    onclient,
  }: {
    address: string;
    /** Defaults to the node's network. */
    network?: string | null;
    /** Whether the address is expected to be a Safe, because several people provide the stake. */
    wantsSafe?: boolean;
    /** Whether to show nothing unless the node has a warning about the address. */
    onlyWarning?: boolean;
    /** Called once the user has saved the execution client that the node found. With this, only that offer is shown. */
    onclient?: () => void;
  } = $props();

  const { backend } = useApp();
  const settings = new SettingsModel(backend);
  const query = new Query(backend, "stake_address");

  // Deriving these values keeps a new plan object with the same address and network from repeating the request.
  const stableAddress = $derived(address);
  const stableNetwork = $derived(network);
  $effect(() => {
    void query.ask({ address: stableAddress, network: stableNetwork });
  });

  // Don't use `query.latest`: while a request is loading, it still holds the reply for the previous address.
  const reply = $derived(query.answer.kind === "done" ? query.answer.reply : null);

  /** Saves an execution client that the node has found, and repeats the lookup with it. */
  async function useClient(url: string): Promise<void> {
    if (!(await settings.change({ execution_client: url }))) return;
    if (onclient === undefined) await query.ask({ address, network });
    else onclient();
  }
</script>

{#if reply !== null && (onclient === undefined ? reply.warning || !onlyWarning : reply.found_client !== undefined)}
  <div class="stack gap-2 controller">
    {#if wantsSafe && reply.kind !== "safe" && reply.kind !== "unknown"}
      <Notice tone="warning"><p>{t("plan.noSafe")} {reply.summary}</p></Notice>
    {:else if reply.warning}
      <Notice tone="warning"><p>{reply.summary}</p></Notice>
    {:else}
      <p class="small muted">{reply.summary}</p>
    {/if}
    {#if reply.found_client !== undefined}
      {const url = $derived(reply.found_client)}
      <div class="buttons">
        <Button disabled={settings.busy} onclick={() => void useClient(url)}>{t("controller.useClient")}</Button>
      </div>
      {#if settings.error !== null}<Saved {settings} />{/if}
    {:else if reply.details.length > 0}
      <div class="small">
        <Disclosure title={t("controller.details")}>
          {#each reply.details as detail, position (position)}<p>{detail}</p>{/each}
        </Disclosure>
      </div>
    {/if}
  </div>
{/if}

<style>
  .controller {
    max-width: 46rem;
    overflow-wrap: anywhere;
  }
</style>
