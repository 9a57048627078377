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
  import { amountIn, unitOf } from "../../model/currency";
  import { Query } from "../../model/query.svelte";
  import { stakeOf } from "../../model/stake";
  import Requests from "../stake/Requests.svelte";
  import { announcements, hasOthers, walletDeposits } from "./deposit";

  /** The two ways to deposit, which exclude each other: with the wallet, or with the file on the launchpad. */
  let {
    cluster,
    reply,
    file,
    ready,
    onwallet,
  }: {
    cluster: ClusterView;
    reply: DepositReply;
    file: DepositFile;
    ready: boolean;
    /** Starts the deposit for a validator. `anyway`: the owner has called the operator who announced it. */
    onwallet: (validator: string, anyway: boolean) => void;
  } = $props();
  const app = useApp();
  const announce = new Query(app.backend, "announce_deposit");
  const words = $derived(announcements(cluster));
  const step = $derived(cluster.deposit.step);
  let confirmed = $state(false);
  let choseFile = $state(false);
  const mustCall = $derived(words.others.length > 0 && !confirmed);
  const wallet = $derived(walletDeposits(cluster.deposit, file, stakeOf(app.node.view).requests, words.mine));
  const next = $derived(unitOf(reply.network) === "ETH" ? wallet.next : undefined);
  const isBlocked = $derived(wallet.blocking.length > 0);
  const usesFile = $derived(words.mine !== null && !isBlocked && (choseFile || !wallet.areAnnounced));

  const money = (gwei: string): string => amountIn(reply.network, gwei);
  const opens = (url: string): string => t("deposit.openLaunchpad", { host: new URL(url).host });
  const at = (ms: number): string => when(ms, app.node.nowMs);

  function send(progress: DepositProgress): void {
    void announce.ask({ cluster: cluster.id, progress }).then(() => {
      if (announce.answer.kind === "done") choseFile = progress === "making";
    });
  }
</script>

<Card>
  <div class="stack">
    {#if words.others.length > 0}
      <div role="alert">
        {#each words.others as { name, word } (word.seat)}
          <p>
            <strong>{t(word.made ? "deposit.otherMade" : "deposit.otherMakes", { name, at: at(word.at_ms) })}</strong>
          </p>
        {/each}
        <p>{t("deposit.call")}</p>
      </div>
    {/if}
    {#if isBlocked}<Requests requests={wallet.blocking} />{/if}
    {#if words.mine?.made === true}
      <p role="status">{t("deposit.sent", { at: at(words.mine.at_ms) })}</p>
      <div>
        <Button
          onclick={() => {
            send("not_made");
          }}
        >
          {t("deposit.notSent")}
        </Button>
      </div>
    {:else if !ready}
      <p role="status">{t("deposit.locked")}</p>
      <!-- The deposit may be sent already, and the others wait for the answer. -->
      {#if usesFile}{@render answer()}{/if}
    {:else if usesFile}
      {#if step.kind === "rest" && reply.top_up !== null}
        <p>{t("deposit.topUp", { amount: money(step.missing) })}</p>
        <WebLink url={reply.top_up} label={opens(reply.top_up)} />
        <p class="muted">{t("deposit.otherTool", { amount: money(step.amount) })}</p>
      {:else}
        <p>{t("deposit.makeText")}</p>
        {#if step.kind === "first" && reply.launchpad === null}<p>{t("deposit.noLaunchpad")}</p>{/if}
        {#if step.kind === "first" && reply.launchpad !== null}<WebLink
            url={reply.launchpad}
            label={opens(reply.launchpad)}
          />{/if}
      {/if}
      {#if hasOthers(step, file)}<p>{t("deposit.fileOthers")}</p>{/if}
      <p><span class="number">{file.path}</span> <ShowFile path={file.path} /></p>
      <p><strong>{t("deposit.never")}</strong></p>
      {@render answer()}
    {:else}
      {#if !isBlocked}<p>{next === undefined ? t("deposit.startFile") : t("deposit.start")}</p>{/if}
      {#if words.others.length > 0}<Confirmation text={t("deposit.called")} bind:checked={confirmed} />{/if}
      <div class="buttons">
        {#if next !== undefined}
          <Button
            kind="first"
            disabled={mustCall}
            onclick={() => {
              onwallet(next, words.others.length > 0);
            }}
          >
            {isBlocked ? t("deposit.next") : t("stake.action.deposit")}
          </Button>
        {/if}
        {#if !isBlocked}
          <Button
            kind={next === undefined ? "first" : "plain"}
            disabled={mustCall}
            onclick={() => {
              send("making");
            }}
          >
            {t("deposit.mine")}
          </Button>
        {/if}
      </div>
      {#if isBlocked}<p class="small muted">{t("deposit.noFiles")}</p>{/if}
    {/if}
    <ErrorCard error={announce.error} />
  </div>
</Card>

{#snippet answer()}
  <div class="buttons">
    <Button
      kind="first"
      onclick={() => {
        send("made");
      }}
    >
      {t("deposit.isSent")}
    </Button>
    <Button
      onclick={() => {
        send("not_made");
      }}
    >
      {t("deposit.notMine")}
    </Button>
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
