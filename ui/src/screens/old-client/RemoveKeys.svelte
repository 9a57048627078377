<script lang="ts">
  import type { SplitValidator } from "$api";
  import { onMount } from "svelte";

  import Button from "../../components/Button.svelte";
  import Confirmation from "../../components/Confirmation.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Facts from "../../components/Facts.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import NewCopy from "./NewCopy.svelte";
  import type { OldClient } from "./old-client.svelte";
  import OpenCopy from "./OpenCopy.svelte";
  import PutBack from "./PutBack.svelte";
  import Reconnect from "./Reconnect.svelte";

  /**
   * A dialog that takes the keys out of the old validator client. It shows the step that the node reports, and closes
   * once the node has seen the keys gone. `indexed` has the validators whose index is known.
   */
  let {
    client,
    indexed = [],
    onclose,
  }: { client: OldClient; indexed?: readonly SplitValidator[] | undefined; onclose: () => void } = $props();

  const REFRESH_MS = 1_000;

  const { clock, toasts } = useApp();
  const { view } = $derived(client);
  /** Why the keys should stay for now, or `null` if no block is ahead. `undefined` until the node has said. */
  let blockAhead = $state<string | null>();
  /** Whether the node is to delete the keys as soon as no block is ahead. */
  let isDeleting = $state(false);
  let isGoneTicked = $state(false);

  const facts = $derived(
    client.validators().map((pubkey) => {
      const index = indexed.find((one) => one.pubkey === pubkey)?.index;
      const term = index === undefined ? t("formed.key") : t("split.validator", { index });
      return { term, value: pubkey, mono: true, copy: pubkey };
    }),
  );

  async function remove(): Promise<void> {
    blockAhead = (await client.act({ action: "delete" }))?.block_ahead;
    isDeleting = typeof blockAhead === "string";
  }

  async function refresh(): Promise<void> {
    if (isDeleting) return remove();
    await client.check();
    const seen = client.view;
    const isByHand = seen?.step === "in_client" && seen.has_copy && seen.address === null;
    if (isByHand && blockAhead !== null) blockAhead = await client.blockAhead();
  }

  onMount(() => {
    void client.check();
    return clock.every(REFRESH_MS, () => {
      if (!client.busy) void refresh();
    });
  });

  $effect(() => {
    if (!client.isRemoved) return;
    toasts.show(t("oldClient.removed"));
    onclose();
  });
</script>

<Dialog title={t("split.remove.title")} {onclose}>
  <div class="stack">
    {#if view === null}
      {#if client.checkError === null}<Skeleton rows={3} />{/if}
    {:else if view.needs_token}
      <p>{t("oldClient.tokenAgain")}</p>
      <Reconnect {client} />
    {:else if view.step !== "in_client"}
      <p role="status"><strong>{view.obstacle}</strong></p>
      {#if view.step === "stop_client"}
        <div>
          <Button kind="first" disabled={client.busy} onclick={() => void client.act({ action: "client_stopped" })}>
            {t("oldClient.stopped")}
          </Button>
        </div>
      {:else}
        <p>{t("oldClient.watching")}</p>
      {/if}
    {:else if !view.has_copy && view.copy === null}
      <NewCopy {client} />
    {:else if !view.has_copy}
      <p>{t("oldClient.copy.again")}</p>
      <OpenCopy {client} action="reopen_copy" />
      <Disclosure title={t("oldClient.copy.another")}><NewCopy {client} /></Disclosure>
    {:else if view.address !== null}
      <Facts {facts} />
      <p>{t("oldClient.delete.text", { address: view.address })}</p>
      <p role="status"><strong>{blockAhead ?? view.obstacle}</strong></p>
      {#if !isDeleting}
        <div>
          <Button kind="first" disabled={client.busy} onclick={() => void remove()}>{t("oldClient.delete")}</Button>
        </div>
      {:else}
        <p>{t("oldClient.delete.waiting")}</p>
      {/if}
    {:else}
      <Facts {facts} />
      {#if blockAhead === null}<p>{t("oldClient.byHand")}</p>{/if}
      <p role="status">
        <strong>{blockAhead === null ? view.obstacle : (blockAhead ?? t("oldClient.notYet"))}</strong>
      </p>
    {/if}
    <ErrorCard error={client.error ?? client.checkError} />
    {#if view !== null && !view.needs_token}
      <Disclosure title={view.address === null ? t("oldClient.useApi") : t("oldClient.reconnect")}>
        <Reconnect {client} />
      </Disclosure>
      <PutBack {client} />
    {/if}
    <Disclosure title={t("oldClient.gone.title")}>
      <p>{t("split.remove.slashing")}</p>
      <Confirmation text={t("oldClient.gone.statement")} bind:checked={isGoneTicked} />
      <div>
        <Button
          kind="danger"
          disabled={client.busy || !isGoneTicked}
          onclick={() => void client.act({ action: "state_gone" })}
        >
          {t("oldClient.gone.continue")}
        </Button>
      </div>
      {#if view?.is_stated_gone}<p role="alert">{view.obstacle}</p>{/if}
    </Disclosure>
  </div>
</Dialog>

<style>
  p {
    overflow-wrap: anywhere;
    white-space: pre-line;
  }
</style>
