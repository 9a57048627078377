<script lang="ts">
  import type { OpenKeystoresReply } from "$api";
  import { SvelteSet } from "svelte/reactivity";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Confirmation from "../../components/Confirmation.svelte";
  import Head from "../../components/Head.svelte";
  import Notice from "../../components/Notice.svelte";
  import { t } from "../../lib/messages";
  import Keystores from "./Keystores.svelte";
  import SplitPlan from "./SplitPlan.svelte";

  /**
   * The flow for splitting existing validator keys among a cluster's operators: open the keystores, select the
   * validators, and then plan the cluster. `pubkey` is the validator that the user started with, which is preselected.
   */
  let { pubkey }: { pubkey: string } = $props();

  let reply = $state.raw<OpenKeystoresReply | null>(null);
  let showsPlan = $state(false);
  const selected = new SvelteSet<string>();

  /** The selected public keys, limited to those that are in the keystores. */
  const keysToSplit = $derived((reply?.validators ?? []).map((one) => one.pubkey).filter((key) => selected.has(key)));

  function showValidators(opened: OpenKeystoresReply): void {
    reply = opened;
    selected.clear();
    selected.add(pubkey);
  }
</script>

{#if showsPlan && typeof reply?.withdrawal_address === "string"}
  <SplitPlan
    split={keysToSplit}
    address={reply.withdrawal_address}
    compounding={reply.compounding}
    needsFeeRecipient={reply.needs_fee_recipient ?? false}
  />
{:else}
  <Head title={t("existing.way.title.split")} sentence={t("split.sentence")} />
  {#if reply === null}
    <Keystores validator={pubkey} onopened={showValidators} />
  {:else}
    <Card title={t("split.choose")}>
      <div class="stack">
        {#if !reply.validators.some((one) => one.pubkey === pubkey)}<Notice tone="warning">
            <p>{t("split.missing")}</p>
          </Notice>{/if}
        {#each reply.validators as { pubkey: key, index } (key)}
          <Confirmation
            text={t("split.validator", { index })}
            bind:checked={() => selected.has(key), (checked) => (checked ? selected.add(key) : selected.delete(key))}
          />
        {/each}
        {#each reply.left_out as sentence, position (position)}<p class="left">{sentence}</p>{/each}
        {#if keysToSplit.length < reply.validators.length || reply.left_out.length > 0}<p>
            <strong>{t("split.others")}</strong>
          </p>{/if}
        {#if reply.warning !== undefined}<Notice tone="warning"><p class="left">{reply.warning}</p></Notice>{/if}
        <div class="buttons">
          <Button
            onclick={() => {
              reply = null;
            }}
          >
            {t("setup.back")}
          </Button>
          <Button
            kind="first"
            disabled={keysToSplit.length === 0}
            onclick={() => {
              showsPlan = true;
            }}
          >
            {t("setup.next")}
          </Button>
        </div>
      </div>
    </Card>
  {/if}
{/if}

<style>
  .left {
    overflow-wrap: anywhere;
  }
</style>
