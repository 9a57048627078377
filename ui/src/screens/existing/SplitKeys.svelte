<script lang="ts">
  import type { OpenKeystoresReply } from "$api";
  import { SvelteSet } from "svelte/reactivity";

  import Button from "../../components/Button.svelte";
  import Confirmation from "../../components/Confirmation.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Form from "../../components/Form.svelte";
  import Notice from "../../components/Notice.svelte";
  import { t } from "../../lib/messages";
  import type { ExistingRoute } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import Connect from "../old-client/Connect.svelte";
  import { OldClient } from "../old-client/old-client.svelte";
  import Question from "../setup/Question.svelte";
  import Keystores from "./Keystores.svelte";
  import NextFooter from "./NextFooter.svelte";
  import SplitPlan from "./SplitPlan.svelte";

  /**
   * The flow for splitting existing validator keys among a cluster's operators: open the keystores, select the
   * validators, connect their validator client, and then plan the cluster. `pubkey` is the validator that the user
   * started with, which is preselected.
   */
  let { route, pubkey }: { route: ExistingRoute; pubkey: string } = $props();

  const { backend, router } = useApp();
  let folder = $state("");
  let reply = $state.raw<OpenKeystoresReply | null>(null);
  const selected = new SvelteSet<string>();
  const keysPage: ExistingRoute = $derived({ name: "existing", validator: route.validator, way: "split" });

  /** The selected public keys, limited to those that are in the keystores. */
  const keysToSplit = $derived((reply?.validators ?? []).map((one) => one.pubkey).filter((key) => selected.has(key)));

  /** Set once the user has selected the validators. */
  let client = $state.raw<OldClient | null>(null);

  // The selection is lost when the page reloads.
  $effect(() => {
    if (route.page === "plan" && keysToSplit.length === 0) router.replace(keysPage);
  });

  function showValidators(opened: OpenKeystoresReply): void {
    reply = opened;
    selected.clear();
    selected.add(pubkey);
  }

  function showPlan(): void {
    router.go({ ...keysPage, page: "plan" });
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
    oldClient={client?.view ?? null}
    back={keysPage}
  />
{:else if client !== null}
  {const old = $derived(client)}
  <Question title={t("oldClient.ask")} sentence={t("oldClient.sentence")}>
    <ErrorCard error={old.error} />
    <Connect client={old} onconnected={showPlan}>
      {#snippet buttons(missing, connect)}
        <div><Button small kind="quiet" onclick={showPlan}>{t("oldClient.skip")}</Button></div>
        <NextFooter
          label={t("oldClient.connect")}
          busy={old.busy}
          {missing}
          onnext={connect}
          onback={() => (client = null)}
        />
      {/snippet}
    </Connect>
  </Question>
{:else}
  <Question title={t("split.choose")}>
    <Form>
      {#if !reply.validators.some((one) => one.pubkey === pubkey)}
        <Notice tone="warning"><p>{t("split.missing")}</p></Notice>
      {/if}
      {#if reply.warning !== undefined}<Notice tone="warning"><p>{reply.warning}</p></Notice>{/if}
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
        onnext={() => (client = new OldClient(backend, () => keysToSplit))}
        onback={() => (reply = null)}
      />
    </Form>
  </Question>
{/if}
