<script lang="ts">
  import type { KeysToRemove } from "$api";

  import Dialog from "../../components/Dialog.svelte";
  import Facts from "../../components/Facts.svelte";
  import Notice from "../../components/Notice.svelte";
  import TypedPhrase from "../../components/TypedPhrase.svelte";
  import { t } from "../../lib/messages";

  /** Step of a split in which the owner removes the keys from the old validator client. */
  let {
    pubkeys,
    keys,
    after,
    onremoved,
    onclose,
  }: {
    /** Empty for all validators of the folder. */
    pubkeys: readonly string[];
    keys: KeysToRemove | undefined;
    /** Sentences about the time after the removal. */
    after: string;
    onremoved: () => void;
    onclose: () => void;
  } = $props();
  const validators = $derived(
    pubkeys.map((pubkey) => {
      const index = keys?.validators.find((one) => one.pubkey === pubkey)?.index;
      const term = index === undefined ? t("formed.key") : t("split.validator", { index });
      return { term, value: pubkey, mono: true, copy: pubkey };
    }),
  );
  const folder = $derived(keys === undefined ? [] : [{ term: t("split.remove.folder"), value: keys.folder }]);
</script>

<Dialog title={t("split.remove.title")} {onclose}>
  <div class="stack">
    <Notice tone="warning"><p>{t("split.remove.slashing")}</p></Notice>
    {#if pubkeys.length === 0}<p><strong>{t("split.remove.all")}</strong></p>{/if}
    <Facts facts={[...validators, ...folder]} />
    <ol>
      <li>{t("split.remove.copy")}</li>
      <li>{t("split.remove.delete")} {t("split.remove.cache")}</li>
      <li>{t("split.remove.check")}</li>
    </ol>
    <p>{after}</p>
    <TypedPhrase phrase={t("split.remove.phrase")} act={t("split.remove.done")} busy={false} onact={onremoved} />
  </div>
</Dialog>

<style>
  ol {
    padding-left: var(--space-5);
    list-style: decimal;
  }
</style>
