<script lang="ts">
  import type { Forming } from "$api";

  import Dialog from "../../components/Dialog.svelte";
  import Facts from "../../components/Facts.svelte";
  import Notice from "../../components/Notice.svelte";
  import TypedPhrase from "../../components/TypedPhrase.svelte";
  import { short } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { splitOf } from "../forming/plan";

  /** Step of a split in which the owner removes the keys from the old validator client. */
  let { forming, onremoved, onclose }: { forming: Forming; onremoved: () => void; onclose: () => void } = $props();
  const keys = $derived(forming.keys_to_remove);
  const validators = $derived(
    splitOf(forming.plan).map((pubkey) => {
      const index = keys?.validators.find((one) => one.pubkey === pubkey)?.index;
      const term = index === undefined ? t("formed.key") : t("split.validator", { index });
      return { term, value: short(pubkey), mono: true, copy: pubkey };
    }),
  );
  const folder = $derived(keys === undefined ? [] : [{ term: t("split.remove.folder"), value: keys.folder }]);
</script>

<Dialog title={t("split.remove.title")} {onclose}>
  <div class="stack">
    <Notice tone="warning"><p>{t("split.remove.slashing")}</p></Notice>
    <Facts narrow facts={[...validators, ...folder]} />
    <ol>
      <li>{t("split.remove.copy")}</li>
      <li>{t("split.remove.delete")}</li>
      <li>{t("split.remove.check")}</li>
    </ol>
    <p>{t("split.neverAgain")}</p>
    <TypedPhrase phrase={t("split.remove.phrase")} act={t("split.remove.done")} busy={false} onact={onremoved} />
  </div>
</Dialog>

<style>
  ol {
    padding-left: var(--space-5);
    list-style: decimal;
  }
</style>
