<script lang="ts">
  import type { RemainingKeys } from "$api";
  import { onDestroy, onMount } from "svelte";

  import { asUiError } from "../../backend/errors";
  import Button from "../../components/Button.svelte";
  import Confirmation from "../../components/Confirmation.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import Notice from "../../components/Notice.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { readDraft } from "../../model/draft.svelte";
  import CommandBox from "../server/CommandBox.svelte";
  import { copyFolderCommand, isServerCopy, ORIGIN_DRAFT, PRIVATE_FOLDER } from "./server-copy";

  type Props = {
    pubkeys: readonly string[];
    /** Where the node opened the keystores. `undefined` if it hasn't said. */
    folder: string | undefined;
    /** `isCopyStale` means that the user overruled the check, so the folder may be a copy that was never renewed. */
    onpassed: (isCopyStale: boolean) => void;
    onclose: () => void;
  };

  /**
   * Has the node look for the keys that the user says they've removed. If it finds one or can't tell, the user can check
   * again or overrule the warning, since the node can't know whether a file is only a copy.
   */
  let { pubkeys, folder, onpassed, onclose }: Props = $props();

  /** How many entries of a list are shown, so that the buttons stay in view. */
  const MAX_SHOWN = 2;

  const app = useApp();
  const { origin } = readDraft(app, ORIGIN_DRAFT, { origin: "" });
  /** Whether the node only has a copy of the folder, which the user has to renew first. */
  const isCopy = $derived(app.server.isUsed && isServerCopy(folder));
  let remaining = $state.raw<RemainingKeys | null>(null);
  let busy = $state(false);
  let checks = $state(0);
  let isOverruled = $state(false);
  let isClosed = false;

  async function search(): Promise<RemainingKeys> {
    if (folder === undefined) return { files: [], unchecked: [t("split.check.noFolder")] };
    try {
      return await app.backend.call("remaining_keys", { folder, validators: [...pubkeys] });
    } catch (thrown) {
      return { files: [], unchecked: [asUiError(thrown).message] };
    }
  }

  async function check(): Promise<void> {
    busy = true;
    const found = await search();
    if (isClosed) return;
    if (found.files.length + found.unchecked.length === 0) {
      app.toasts.show(t("split.check.passed"));
      onpassed(false);
      return;
    }
    remaining = found;
    checks += 1;
    isOverruled = false;
    busy = false;
  }

  onMount(() => {
    if (!isCopy) void check();
  });
  onDestroy(() => (isClosed = true));
</script>

<Dialog title={t("split.check.title")} {onclose}>
  <div class="stack">
    {#if remaining !== null}
      <!-- Recreated after each check, so that screen readers announce the same result again. -->
      {#key checks}
        <Notice tone="warning">
          {@render list(t("split.check.found"), remaining.files)}
          {@render list(t("split.check.unknown"), remaining.unchecked)}
          <p>{t("split.remove.slashing")}</p>
        </Notice>
      {/key}
    {/if}
    {#if isCopy}
      <p>{t("split.check.copyAgain")}</p>
      <CommandBox command={copyFolderCommand(origin, app.server.name ?? "")} />
      <p class="small">{t("split.copy.everything", { folder: PRIVATE_FOLDER })}</p>
    {:else if remaining !== null}
      <p>{t("split.check.mayBeCopy")}</p>
    {/if}
    {#if remaining !== null}<Confirmation text={t("split.check.overrule")} bind:checked={isOverruled} />{/if}
    <div class="buttons">
      <Button kind="first" disabled={busy} onclick={() => void check()}>
        {remaining === null ? t("split.check.now") : t("split.check.again")}
      </Button>
      {#if remaining !== null}
        <Button
          kind="danger"
          disabled={busy || !isOverruled}
          onclick={() => {
            onpassed(true);
          }}
        >
          {t("split.check.anyway")}
        </Button>
      {/if}
      <Button kind="quiet" onclick={onclose}>{t("setup.back")}</Button>
    </div>
  </div>
</Dialog>

{#snippet list(title: string, entries: readonly string[])}
  {#if entries.length > 0}
    <p><strong>{title}</strong></p>
    <ul class="small">
      {#each entries.slice(0, MAX_SHOWN) as entry, position (position)}<li>{entry}</li>{/each}
      {#if entries.length > MAX_SHOWN}<li>{t("split.check.more")}</li>{/if}
    </ul>
  {/if}
{/snippet}

<style>
  ul {
    margin-bottom: var(--space-2);
    padding-left: var(--space-5);
    list-style: disc;
  }
</style>
