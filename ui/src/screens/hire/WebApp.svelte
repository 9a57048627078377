<script lang="ts">
  import type { SsvChecked } from "$api";

  import Facts, { type Fact } from "../../components/Facts.svelte";
  import HexValue from "../../components/HexValue.svelte";
  import WebLink from "../../components/WebLink.svelte";
  import { t } from "../../lib/messages";
  import type { SsvPlan } from "../ssv/plan.svelte";

  /** Explains how to register the key shares in SSV's own web app instead, and lists the values to compare there. */
  let { plan, checked }: { plan: SsvPlan; checked: SsvChecked } = $props();
  const facts = $derived.by((): Fact[] => {
    const { chain, shares } = checked;
    const fileFacts = [
      { term: t("ssv.file"), value: checked.file, mono: true },
      { term: t("plan.network"), value: plan.network },
      { term: t("ssv.owner"), value: shares.owner, mono: true, copy: shares.owner },
      { term: t("ssv.page.operators"), value: shares.operators.join(", "), mono: true },
    ];
    if (chain === null) return fileFacts;
    return [
      { term: t("ssv.value", { days: chain.days }), value: `${chain.value} ETH`, mono: true },
      ...fileFacts,
      { term: t("ssv.contract"), value: chain.contract, mono: true, copy: chain.contract },
      ...(chain.stake === null ? [] : [{ term: t("ssv.assumedStake"), value: chain.stake }]),
    ];
  });
</script>

<ol class="stack">
  <li>
    {t("ssv.register.open")}
    <WebLink url={plan.pages.app} label={t("ssv.register.app")} />
  </li>
  <li>{t("ssv.register.upload")}</li>
  <li>{t("ssv.register.compare")}</li>
</ol>
<p><strong>{t("ssv.register.never")}</strong></p>
<Facts {facts} />
<ul class="stack">
  {#each checked.shares.validators as { pubkey, nonce } (pubkey)}
    <li><HexValue value={pubkey} /> <span class="muted">{t("ssv.nonceOf", { nonce })}</span></li>
  {/each}
</ul>

<style>
  ol {
    padding-left: var(--space-5);
    list-style: decimal;
  }
</style>
