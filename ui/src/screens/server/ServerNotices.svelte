<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Notice from "../../components/Notice.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { reportSaved } from "../../model/outside";
  import ConnectionBanner from "./ConnectionBanner.svelte";
  import PromptDialog from "./PromptDialog.svelte";

  /**
   * The notices that can appear above any screen once the user has a server: an SSH prompt, a lost connection, files
   * that haven't been downloaded from the server yet, and the risk of restoring another node's backup.
   */
  const app = useApp();
  const { newServer, node, nodes, place, router, server } = app;
  const { shell } = server;
  /** Only one server may prompt at a time, so that none can catch an answer that was meant for another. */
  const login = $derived(place.addsServer || newServer.phase?.kind === "asking" ? newServer : server);
  const { phase } = $derived(login);
  /** The other nodes that may be running key shares, while the user restores a backup on this one. */
  const othersInUse = $derived(
    router.route.name === "bring-back"
      ? nodes.list.filter(({ isShown, isEmpty, state }) => !isShown && !isEmpty && state !== "stopped")
      : [],
  );
  /** The ID of the download that the user has asked to discard. It takes a second click to confirm. */
  let pendingDiscardId = $state<number | null>(null);

  /** Waits for a download to be saved or discarded, reports the result, and refreshes the list. */
  async function reportAndRefresh(work: Promise<string | null>): Promise<void> {
    await reportSaved(app, work);
    await server.findUnfinished();
  }
</script>

{#if phase?.kind === "asking"}
  {#key `${login.destination} ${phase.id}`}<PromptDialog {login} id={phase.id} prompt={phase.prompt} />{/key}
{/if}
{#if othersInUse.length > 0}
  <p class="restoring">{t("nodes.restoring", { names: othersInUse.map(({ name }) => name).join(", ") })}</p>
{/if}
{#if server.isAway}
  {#if !node.connected && router.route.name !== "server"}<ConnectionBanner />{/if}
{:else if shell !== null}
  {#each server.unfinished as download (download)}
    <div class="above">
      <Notice tone="warning">
        <div class="row">
          <p>{t("server.unfinished", { file: t(`server.file.${download.kind}`) })}</p>
          <Button small onclick={() => void reportAndRefresh(shell.finish(download))}>{t("server.finish")}</Button>
          {#if pendingDiscardId === download.id}
            <Button small kind="quiet" onclick={() => void reportAndRefresh(shell.discard(download).then(() => null))}>
              {t("server.discardAnyway")}
            </Button>
          {:else}
            <Button small kind="quiet" onclick={() => (pendingDiscardId = download.id)}>{t("server.discard")}</Button>
          {/if}
        </div>
      </Notice>
    </div>
  {/each}
{/if}

<style>
  .restoring {
    max-width: none;
    margin-block: calc(-1 * var(--space-3)) var(--space-2);
    color: var(--warn);
    font-weight: 600;
  }
  .above {
    margin-bottom: var(--space-5);
  }
</style>
