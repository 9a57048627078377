<script lang="ts">
  import type { KeysToRemove } from "$api";

  import Dialog from "../../components/Dialog.svelte";
  import Facts from "../../components/Facts.svelte";
  import Notice from "../../components/Notice.svelte";
  import TypedPhrase from "../../components/TypedPhrase.svelte";
  import { t } from "../../lib/messages";
  import RemovalCheck from "./RemovalCheck.svelte";
  import { isServerCopy } from "./server-copy";

  /**
   * A dialog that guides the user through removing their keys from the old validator client before the keys are split.
   * If that client kept signing alongside the cluster, the validators would be slashed.
   */
  let {
    pubkeys,
    keys,
    after,
    checks = true,
    onremoved,
    onclose,
  }: {
    /** The validators to remove. An empty list means every validator in the folder. */
    pubkeys: readonly string[];
    /** The keystore folder and the validators' indexes, if the node knows them. */
    keys: KeysToRemove | undefined;
    /** Text that explains what to do after the removal. */
    after: string;
    /** Whether to look for the keys afterward. Turn this off if the split still has to read them from the folder. */
    checks?: boolean;
    /** `isCopyStale` means that the folder may be a copy that predates the removal. */
    onremoved: (isCopyStale: boolean) => void;
    onclose: () => void;
  } = $props();

  const validatorFacts = $derived(
    pubkeys.map((pubkey) => {
      const index = keys?.validators.find((one) => one.pubkey === pubkey)?.index;
      const term = index === undefined ? t("formed.key") : t("split.validator", { index });
      return { term, value: pubkey, mono: true, copy: pubkey };
    }),
  );
  // The user has to remove the keys from the original folder, not from the server's copy.
  const folderFacts = $derived(
    keys === undefined || isServerCopy(keys.folder) ? [] : [{ term: t("split.remove.folder"), value: keys.folder }],
  );
  let isChecking = $state(false);

  function confirm(): void {
    if (checks) isChecking = true;
    else onremoved(false);
  }
</script>

{#if isChecking}
  <RemovalCheck {pubkeys} folder={keys?.folder} onpassed={onremoved} {onclose} />
{:else}
  <Dialog title={t("split.remove.title")} {onclose}>
    <div class="stack">
      <Notice tone="warning"><p>{t("split.remove.slashing")}</p></Notice>
      {#if pubkeys.length === 0}<p><strong>{t("split.remove.all")}</strong></p>{/if}
      <Facts facts={[...validatorFacts, ...folderFacts]} />
      <ol>
        <li>{t("split.remove.copy")}</li>
        <li>{t("split.remove.delete")} {t("split.remove.cache")}</li>
        <li>{t("split.remove.check")}</li>
      </ol>
      <p>{after}</p>
      <TypedPhrase phrase={t("split.remove.phrase")} act={t("split.remove.done")} busy={false} onact={confirm} />
    </div>
  </Dialog>
{/if}

<style>
  ol {
    padding-left: var(--space-5);
    list-style: decimal;
  }
</style>
