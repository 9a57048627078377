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

  /** Opens the keystores, lets the owner choose validators, and continues with the plan. */
  let { pubkey }: { pubkey: string } = $props();
  let reply = $state.raw<OpenKeystoresReply | null>(null);
  let plans = $state(false);
  const ticked = new SvelteSet<string>();
  const split = $derived((reply?.validators ?? []).map((one) => one.pubkey).filter((key) => ticked.has(key)));

  function show(opened: OpenKeystoresReply): void {
    reply = opened;
    ticked.clear();
    ticked.add(pubkey);
  }
</script>

{#if plans && typeof reply?.withdrawal_address === "string"}
  <SplitPlan {split} address={reply.withdrawal_address} compounding={reply.compounding} />
{:else}
  <Head title={t("existing.way.title.split")} sentence={t("split.sentence")} />
  {#if reply === null}
    <Keystores validator={pubkey} onopened={show} />
  {:else}
    <Card title={t("split.choose")}>
      <div class="stack">
        {#if !reply.validators.some((one) => one.pubkey === pubkey)}<Notice tone="warning">
            <p>{t("split.missing")}</p>
          </Notice>{/if}
        {#each reply.validators as { pubkey: key, index } (key)}
          <Confirmation
            text={t("split.validator", { index })}
            bind:checked={() => ticked.has(key), (checked) => (checked ? ticked.add(key) : ticked.delete(key))}
          />
        {/each}
        {#each reply.left_out as sentence, position (position)}<p class="left">{sentence}</p>{/each}
        {#if split.length < reply.validators.length || reply.left_out.length > 0}<p>
            <strong>{t("split.others")}</strong>
          </p>{/if}
        {#if reply.warning !== undefined}<p class="left">{reply.warning}</p>{/if}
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
            disabled={split.length === 0}
            onclick={() => {
              plans = true;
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
