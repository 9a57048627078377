<script lang="ts">
  import type { OpenKeystoresReply } from "$api";
  import { SvelteSet } from "svelte/reactivity";

  import Confirmation from "../../components/Confirmation.svelte";
  import Form from "../../components/Form.svelte";
  import Notice from "../../components/Notice.svelte";
  import { t } from "../../lib/messages";
  import type { ExistingRoute } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import Controller from "../controller/Controller.svelte";
  import { lidoOf } from "../forming/plan";
  import Question from "../setup/Question.svelte";
  import Keystores from "./Keystores.svelte";
  import NextFooter from "./NextFooter.svelte";
  import SplitPlan from "./SplitPlan.svelte";

  /**
   * The flow for splitting existing validator keys among a cluster's operators: open the keystores, select the
   * validators, and then plan the cluster. `pubkey` is the validator that the user started with, which is preselected.
   */
  let { route, pubkey }: { route: ExistingRoute; pubkey: string } = $props();

  const { router, toasts } = useApp();
  let folder = $state("");
  let reply = $state.raw<OpenKeystoresReply | null>(null);
  const selected = new SvelteSet<string>();
  const keysPage: ExistingRoute = $derived({ name: "existing", validator: route.validator, way: "split" });

  /** The selected public keys, limited to those that are in the keystores. */
  const keysToSplit = $derived((reply?.validators ?? []).map((one) => one.pubkey).filter((key) => selected.has(key)));

  // The selection is lost when the page reloads.
  $effect(() => {
    if (route.page === "plan" && keysToSplit.length === 0) router.replace(keysPage);
  });

  function showValidators(opened: OpenKeystoresReply): void {
    reply = opened;
    selected.clear();
    selected.add(pubkey);
  }

  /** The node only checks for a staking pool when it opens the keystores, and the UI doesn't keep their password. */
  function checkAgain(): void {
    reply = null;
    toasts.show(t("split.checkAgain"));
  }
</script>

{#if reply === null}
  <Question title={t("split.ask")} sentence={t("split.sentence")}>
    <Keystores
      validator={pubkey}
      bind:folder
      onopened={showValidators}
      onback={() => {
        router.go({ ...keysPage, way: null });
      }}
    />
  </Question>
{:else if route.page === "plan" && reply.withdrawal_address !== null}
  <SplitPlan
    split={keysToSplit}
    address={reply.withdrawal_address}
    compounding={reply.compounding}
    needsFeeRecipient={reply.needs_fee_recipient ?? false}
    back={keysPage}
  />
{:else}
  <Question title={t("split.choose")}>
    <Form>
      {#if !reply.validators.some((one) => one.pubkey === pubkey)}
        <Notice tone="warning"><p>{t("split.missing")}</p></Notice>
      {/if}
      {#if reply.warning !== undefined}
        {const address = $derived(reply.withdrawal_address)}
        <Notice tone="warning"><p>{reply.warning}</p></Notice>
        {#if address !== null && lidoOf(address) === undefined}
          <p>{t("split.feesLater")}</p>
          <Controller {address} onclient={checkAgain} />
        {/if}
      {/if}
      {#each reply.validators as { pubkey: key, index } (key)}
        <Confirmation
          text={t("split.validator", { index })}
          bind:checked={() => selected.has(key), (checked) => (checked ? selected.add(key) : selected.delete(key))}
        />
      {/each}
      {#each reply.left_out as sentence, position (position)}<p>{sentence}</p>{/each}
      {#if keysToSplit.length < reply.validators.length || reply.left_out.length > 0}
        <p><strong>{t("split.others")}</strong></p>
      {/if}
      <NextFooter
        missing={keysToSplit.length === 0 ? t("split.needsValidator") : null}
        onnext={() => {
          router.go({ ...keysPage, page: "plan" });
        }}
        onback={() => (reply = null)}
      />
    </Form>
  </Question>
{/if}
