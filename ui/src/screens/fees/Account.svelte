<script lang="ts">
  import type { ClusterView } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import { ago, short } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { href, type AccountPage } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { feesOfCluster } from "../../model/paid-fees";
  import { followSettings } from "../../model/settings.svelte";
  import { SsvDirectory } from "../../model/ssv-directory.svelte";
  import { wholePayout } from "../cluster/milestone";
  import PaidBack from "../exit/PaidBack.svelte";
  import ExecutionClient from "../node/ExecutionClient.svelte";
  import TaskStatus from "../ssv/TaskStatus.svelte";
  import { clusterWords, urgentFirst } from "../ssv/words";
  import ForcedExit from "../stake/ForcedExit.svelte";
  import Wait from "../stake/Wait.svelte";
  import WalletError from "../stake/WalletError.svelte";
  import Warnings from "../stake/Warnings.svelte";
  import { AccountModel } from "./account-model.svelte";
  import Balances from "./Balances.svelte";
  import ChangeDialog from "./ChangeDialog.svelte";
  import Lookup from "./Lookup.svelte";
  import Recipient from "./Recipient.svelte";
  import Replace from "./Replace.svelte";
  import ValidatorRows from "./ValidatorRows.svelte";

  /** Page about validators that professionals run: all of an account, or only those of `cluster`. */
  let {
    account,
    page = "fees",
    cluster = null,
  }: { account: string; page?: AccountPage | "fees" | undefined; cluster?: ClusterView | null } = $props();
  const app = useApp();
  const { node, router } = app;
  // Each account has its own instance of this component.
  // svelte-ignore state_referenced_locally
  const model = new AccountModel(app, account);
  const { tasks } = model;
  const settings = followSettings(app);
  const { watched, sent, begun } = $derived(model);

  const seats = $derived(feesOfCluster(node.view, cluster?.id)?.operators.join());
  const groups = $derived(
    urgentFirst(watched?.clusters ?? []).filter(({ operators }) => seats === undefined || operators.join() === seats),
  );
  const keys = $derived(app.validators.all.filter((one) => one.cluster === cluster?.id).map(({ pubkey }) => pubkey));
  const validators = $derived(
    (watched?.validators ?? []).filter(({ pubkey }) => cluster === null || keys.includes(pubkey)),
  );
  const directory = new SsvDirectory(app, tasks, () => ({
    network: model.network,
    numbers: [...new Set(groups.flatMap(({ operators }) => operators))],
  }));
  const paid = $derived(page === "exit" && cluster !== null ? wholePayout(cluster) : undefined);
  const sentence = $derived.by(() => {
    if (groups[0] === undefined) return undefined;
    return page === "fees" ? clusterWords(groups[0]) : t(`fees.about.${page}`);
  });

  function show(subject: string): void {
    if (subject === account) model.read();
    else router.go({ name: "fees", account: subject });
  }
</script>

{#if paid === undefined}<Head answers={sentence !== undefined} title={t(`fees.page.${page}`)} {sentence} />{/if}
<div class="stack gap-4 account">
  {#if paid !== undefined}<PaidBack {paid} />{/if}
  {#if sent !== null}
    <Card title={t(`ssv.act.${sent.kind}`)}>
      <!-- The node reads no fee recipient, and an exit can take weeks. A wait for them would look like a failure. -->
      {#if sent.kind === "exit" || sent.kind === "fee_recipient"}
        <p role="status">{t("sign.stage.sent")} {sent.kind === "exit" ? t("ssv.exitSent") : t("fees.recipientSent")}</p>
      {:else}
        <Wait {...sent.wait}>
          {#snippet late()}
            <p>{t("ssv.changeSent")}</p>
            <WalletError onclick={() => (model.sent = null)} />
          {/snippet}
        </Wait>{/if}
    </Card>
  {/if}
  {#if begun === null}
    <ErrorCard error={tasks.error} />
    {#if watched === null || tasks.failureOf("watch") !== null}<TaskStatus model={tasks} task="watch" />{/if}
  {/if}
  {#if watched === null}
    {#if settings.reply !== null && !settings.hasExecutionClient}<ExecutionClient {settings} />{/if}
    {#if page === "exit" && paid === undefined}
      {#if tasks.failureOf("watch") !== null}
        <p>{t("fees.exitUnread")}</p>
        <div class="row">
          {#each cluster === null ? [account] : keys as subject (subject)}
            <Button
              onclick={() => {
                model.begin({ change: { kind: "exit" }, subject, operators: [] });
              }}
            >
              {t("ssv.act.exit")}
              {short(subject)}
            </Button>
          {/each}
        </div>
      {/if}
      {#if cluster !== null}<ForcedExit cluster={cluster.id} />{/if}
    {/if}
  {:else}
    <Warnings tone="error" warnings={watched.ignored} />
    <Warnings warnings={watched.warnings} />
    {#if groups[0] === undefined}
      {#if watched.ignored.length === 0}<p role="status">{t("ssv.watch.none")}</p>{/if}
    {:else if page === "fees"}
      <Balances {model} {groups} {directory} />
      <ValidatorRows {model} {validators} kind="remove" />
    {:else if page === "exit"}
      <ValidatorRows {model} {validators} kind="exit" />
      <p>{t("fees.afterExit")} <a href={href({ name: "fees", account })}>{t("fees.page.fees")}</a>.</p>
      {#if cluster !== null && paid === undefined}<ForcedExit cluster={cluster.id} />{/if}
    {:else if page === "recipient"}
      <Recipient {model} group={groups[0]} />
    {:else}
      <Replace {model} {groups} {directory} />
    {/if}
    {#if watched.more_clusters > 0}<p>{count("ssv.watch.more", watched.more_clusters)}</p>{/if}
  {/if}
  <div class="row small muted">
    <p>
      <span class="number">{short(account)}</span> · {model.network}{#if watched !== null}&nbsp;· {t("ssv.watch.asOf", {
          ago: ago(watched.at_ms, node.minuteMs),
        })}{/if}
    </p>
    <Button
      small
      kind="quiet"
      disabled={tasks.busy}
      onclick={() => {
        model.read();
      }}
    >
      {tasks.busy ? t("stake.refreshing") : t("stake.refresh")}
    </Button>
  </div>
  {#if page === "fees"}<Disclosure title={t("fees.another")}>
      <Lookup plan={model.plan} onchoose={show} />
    </Disclosure>{/if}
</div>
{#if begun !== null}
  <ChangeDialog
    {begun}
    network={model.network}
    model={tasks}
    onsent={(wait) => {
      model.end(wait);
    }}
    onclose={() => {
      model.end();
    }}
  />
{/if}

<style>
  .account {
    max-width: 48rem;
  }
</style>
