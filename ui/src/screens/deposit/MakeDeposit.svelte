<script lang="ts">
  import type { ClusterView, DepositFile, DepositProgress, DepositReply } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Confirmation from "../../components/Confirmation.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import ShowFile from "../../components/ShowFile.svelte";
  import WebLink from "../../components/WebLink.svelte";
  import { when } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { amountIn } from "../../model/currency";
  import { Query } from "../../model/query.svelte";
  import { announcements, hasOthers } from "./deposit";

  /** Steps of the depositing operator: announce the deposit, get the file, confirm that it is sent. */
  let { cluster, reply, file, ready }: { cluster: ClusterView; reply: DepositReply; file: DepositFile; ready: boolean } = $props();
  const app = useApp();
  const announce = new Query(app.backend, "announce_deposit");
  const words = $derived(announcements(cluster));
  const step = $derived(cluster.deposit.step);
  let confirmed = $state(false);

  const money = (gwei: string): string => amountIn(reply.network, gwei);
  const opens = (url: string): string => t("deposit.openLaunchpad", { host: new URL(url).host });
  const at = (ms: number): string => when(ms, app.node.nowMs);
  const send = (progress: DepositProgress): void => void announce.ask({ cluster: cluster.id, progress });
</script>

<Card>
  <div class="stack">
    {#if words.others.length > 0}
      <div role="alert">
        {#each words.others as { name, word } (word.seat)}
          <p><strong>{t(word.made ? "deposit.otherMade" : "deposit.otherMakes", { name, at: at(word.at_ms) })}</strong></p>
        {/each}
        <p>{t("deposit.call")}</p>
      </div>
    {/if}
    {#if words.mine?.made === true}
      <p role="status">{t("deposit.sent", { at: at(words.mine.at_ms) })}</p>
      <div><Button onclick={() => { send("not_made"); }}>{t("deposit.notSent")}</Button></div>
    {:else if !ready}
      <p role="status">{t("deposit.locked")}</p>
      <!-- The deposit may be sent already, and the others wait for the answer. -->
      {#if words.mine !== null}{@render answer()}{/if}
    {:else if words.mine !== null}
      {#if step.kind === "rest" && reply.top_up !== null}
        <p>{t("deposit.topUp", { amount: money(step.missing) })}</p>
        <WebLink url={reply.top_up} label={opens(reply.top_up)} />
        <p class="muted">{t("deposit.otherTool", { amount: money(step.amount) })}</p>
      {:else}
        <p>{t("deposit.makeText")}</p>
        {#if step.kind === "first" && reply.launchpad === null}<p>{t("deposit.noLaunchpad")}</p>{/if}
        {#if step.kind === "first" && reply.launchpad !== null}<WebLink url={reply.launchpad} label={opens(reply.launchpad)} />{/if}
      {/if}
      {#if hasOthers(step, file)}<p>{t("deposit.fileOthers")}</p>{/if}
      <p><span class="number">{file.path}</span> <ShowFile path={file.path} /></p>
      <p><strong>{t("deposit.never")}</strong></p>
      {@render answer()}
    {:else}
      <p>{t("deposit.start")}</p>
      {#if words.others.length > 0}<Confirmation text={t("deposit.called")} bind:checked={confirmed} />{/if}
      <div>
        <Button kind="first" disabled={words.others.length > 0 && !confirmed} onclick={() => { send("making"); }}>{t("deposit.mine")}</Button>
      </div>
    {/if}
    <ErrorCard error={announce.error} />
  </div>
</Card>

{#snippet answer()}
  <div class="buttons">
    <Button kind="first" onclick={() => { send("made"); }}>{t("deposit.isSent")}</Button>
    <Button onclick={() => { send("not_made"); }}>{t("deposit.notMine")}</Button>
  </div>
{/snippet}

<style>
  .number {
    overflow-wrap: anywhere;
  }
  p {
    max-width: 46rem;
  }
</style>
