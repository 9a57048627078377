<script lang="ts">
  import Check from "@lucide/svelte/icons/check";
  import Circle from "@lucide/svelte/icons/circle";
  import type { DepositStep } from "$api";

  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import TextField from "../../components/TextField.svelte";
  import { count, t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { amountIn } from "../../model/currency";
  import { Query } from "../../model/query.svelte";
  import ClusterSteps from "../cluster/ClusterSteps.svelte";
  import NotRunning from "../cluster/NotRunning.svelte";
  import RealMoney from "../RealMoney.svelte";
  import ClusterWords from "../cluster/ClusterWords.svelte";
  import { lastSix } from "../forming/plan";
  import ChainChecks from "./ChainChecks.svelte";
  import { fileFor, isSame, neededDeposits, totalOf } from "./deposit";
  import ValidatorName from "../validators/ValidatorName.svelte";
  import MakeDeposit from "./MakeDeposit.svelte";
  import MoreDeposits from "./MoreDeposits.svelte";
  import Operators from "./Operators.svelte";
  import { preventsDeposit } from "./progress";
  import QueueProgress from "./QueueProgress.svelte";

  /**
   * Deposit by one of the operators. The chain takes the withdrawal address from the first deposit. So a small one comes first, and the
   * rest only after the chain has the planned address.
   */
  let { cluster: asked }: { cluster: string } = $props();
  const app = useApp();
  const { node } = app;
  const cluster = $derived(node.chosen(asked));
  const id = $derived(cluster?.id ?? null);
  const deposit = new Query(app.backend, "deposit");
  const keys = new Query(app.backend, "keys");
  const facts = new Query(app.backend, "cluster");

  function ask(): void {
    void deposit.ask({ cluster: id });
    void keys.ask({ cluster: id });
    void facts.ask({ cluster: id });
  }
  /** The file depends on the validators that need the deposit. */
  const due = $derived(JSON.stringify([cluster?.deposit.step, cluster?.deposit.validators]));
  $effect(() => {
    if (due !== "" && !node.stale && id !== null) ask();
  });

  let typed = $state("");
  const reply = $derived(deposit.latest);
  const money = (gwei: string): string => amountIn(reply?.network ?? "", gwei);
  const step = $derived.by((): DepositStep => {
    const known: DepositStep = cluster?.deposit.step ?? { kind: "unknown" };
    // Another operator may have deposited since the node's last response.
    return node.stale && (known.kind === "first" || known.kind === "rest") ? { kind: "unknown" } : known;
  });
  const file = $derived(fileFor(step, reply?.files ?? []));
  const needed = $derived(cluster === null || file === null ? [] : neededDeposits(cluster.deposit, file));
  const addresses = $derived([...new Set(file?.deposits.map((one) => one.withdrawal_address) ?? [])]);
  const compared = $derived(addresses.length === 1 && typed.trim().toLowerCase() === lastSix(addresses[0] ?? ""));
  const backup = $derived((keys.latest?.practised_ms ?? null) !== null);
  const upgrade = $derived(node.view?.alerts.find(({ kind }) => kind.code === "new_rules") ?? null);
  const same = $derived(cluster?.seats.every(isSame) ?? false);
  const able = $derived(cluster !== null && !cluster.seats.some(preventsDeposit));
</script>

{#if cluster !== null}<ClusterSteps {cluster} keys={keys.latest} />{/if}
<Head title={t("deposit.title")} sentence={step.kind === "complete" ? t("deposit.made") : step.kind === "elsewhere" ? t("activation.elsewhere") : t("deposit.sentence")} />
<div class="stack gap-4">
  <ErrorCard error={deposit.error} onretry={ask} />
  {#if upgrade !== null && step.kind !== "complete"}
    <Card title={upgrade.title}><p role="alert">{upgrade.text} {upgrade.action}</p></Card>
  {/if}
  {#if cluster !== null && cluster.deposit.queue !== null}<Card><QueueProgress queue={cluster.deposit.queue} /></Card>{/if}
  {#if node.isAwaited(asked)}
    <NotRunning />
  {:else if cluster === null || reply === null}
    {#if deposit.error === null}<Skeleton rows={4} />{/if}
  {:else if step.kind === "elsewhere"}
    <Card title={t("deposit.elsewhere")}>
      <div class="stack gap-4" role="alert">
        <p><strong>{count("deposit.elsewhereText", step.validators)}</strong></p>
        <dl>
          <dt>{t("deposit.found")}</dt>
          <dd class="number">{step.found}</dd>
          <dt>{t("deposit.planned")}</dt>
          <dd class="number">{step.planned}</dd>
        </dl>
        <p>{t("deposit.elsewhereWhy")}</p>
      </div>
    </Card>
  {:else if step.kind === "complete"}
    <Card title={t("deposit.stop")}>
      <p role="alert"><strong>{t("deposit.stopText")}</strong></p>
    </Card>
  {:else if step.kind === "settling"}
    <Card title={t("deposit.settling")}><p role="status">{t("deposit.settlingText")}</p></Card>
  {:else if step.kind === "unknown"}
    <Card title={t("deposit.unknown")}><p role="status">{t("deposit.unknownText")}</p></Card>
  {:else if file === null}
    <Card><p>{t("deposit.noFile")}</p></Card>
  {:else}
    <Card title={step.kind === "first" ? t("deposit.first", { amount: money(step.amount) }) : t("deposit.rest", { amount: money(step.missing) })}>
      <div class="stack gap-4">
        {#if step.kind === "rest"}
          <p>{t("deposit.restText")}</p>
        {:else if step.whole}
          <p><strong>{t("deposit.wholeText", { amount: money(step.amount) })}</strong></p>
        {:else}
          <p>{t("deposit.firstText")}</p>
        {/if}
        {#if step.kind === "first" && step.blind}<p>{t("deposit.blind")}</p>{/if}
        <p class="muted">{t("deposit.checked", { network: reply.network })} {reply.real_money ? t("deposit.real") : t("deposit.test")}</p>
        <RealMoney test={!reply.real_money} />
        <ul class="plain">
          {#each needed as one (one.pubkey)}
            <li>
              <ValidatorName pubkey={one.pubkey} />
              {t("deposit.line", { amount: money(step.kind === "rest" ? step.missing : one.amount) })}
              <span class="number">{one.withdrawal_address}</span>
            </li>
          {/each}
        </ul>
        {#if step.validators > needed.length}<p class="muted">{count("deposit.more", step.validators - needed.length)}</p>{/if}
        {#if step.kind === "rest" && step.validators < cluster.validators}
          <p><strong>{count("deposit.someRest", step.validators)}</strong></p>
        {:else if step.validators < cluster.validators}
          <p>{count("deposit.some", step.validators)}</p>
        {/if}
        <p><strong>{t("deposit.total", { amount: money(totalOf(step)) })}</strong></p>
      </div>
    </Card>
    <Card title={t("deposit.before")}>
      <ol>
        <li>
          {@render mark(backup)}
          <div>
            <strong>{t("deposit.backup")}</strong>
            <p class="muted">{backup ? t("deposit.backupDone") : t("deposit.backupText")}</p>
            {#if !backup}<a href={href({ name: "keys", cluster: id })}>{t("formed.backupGo")}</a>{/if}
          </div>
        </li>
        <li>
          {@render mark(same)}
          <div>
            <strong>{t("deposit.same")}</strong>
            <Operators {cluster} />
            <ClusterWords words={facts.latest?.cluster_words ?? []} />
          </div>
        </li>
        <li>
          {@render mark(able)}
          <div><ChainChecks {cluster} /></div>
        </li>
        <li>
          {@render mark(compared)}
          <div class="grow">
            <strong>{t("deposit.address")}</strong>
            {#if addresses.length === 1}
              <p class="number address">{addresses[0]}</p>
              <TextField mono label={t("plan.again")} hint={t("plan.againHint")} bind:value={typed} />
            {:else}
              <p class="muted">{t("deposit.several")}</p>
            {/if}
          </div>
        </li>
      </ol>
    </Card>
    <MakeDeposit {cluster} {reply} {file} ready={backup && same && able && compared} />
  {/if}
  {#if cluster !== null && reply !== null && step.kind === "first"}
    <MoreDeposits {cluster} network={reply.network} onstored={ask} />
  {/if}
</div>

{#snippet mark(done: boolean)}
  {#if done}<Check size={22} color="var(--ok)" aria-label={t("ceremony.done")} />{:else}<Circle size={22} aria-label={t("deposit.open")} />{/if}
{/snippet}

<style>
  ol,
  .plain {
    display: grid;
    gap: var(--space-4);
  }
  .plain {
    gap: var(--space-2);
  }
  ol > li {
    display: flex;
    gap: var(--space-4);
  }
  ol > li > :global(svg) {
    flex: none;
    margin-top: 0.1rem;
  }
  ol > li > div {
    display: grid;
    gap: var(--space-2);
    min-width: 0;
  }
  .grow {
    flex: 1;
  }
  .number {
    overflow-wrap: anywhere;
  }
  .address {
    font-size: var(--size-3);
  }
  dl {
    display: grid;
    gap: var(--space-2);
  }
  p {
    max-width: 46rem;
  }
</style>
