<script lang="ts">
  import Check from "@lucide/svelte/icons/check";
  import Circle from "@lucide/svelte/icons/circle";
  import type { ClusterView, DepositStep } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Copy from "../../components/Copy.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { howLong, short } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { amountIn } from "../../model/currency";
  import { Query } from "../../model/query.svelte";
  import { epochsMs, FINALITY_EPOCHS } from "../../model/waits";
  import { operatorTitle } from "../../model/words";
  import RealMoney from "../RealMoney.svelte";
  import Words from "../forming/Words.svelte";
  import type { DepositOrder } from "../stake/order.svelte";
  import Requests from "../stake/Requests.svelte";
  import StakeDialog from "../stake/StakeDialog.svelte";
  import { fileFor, hasBackup, isSame, needsConfirmation, neededDeposits, pendingDeposits, totalOf } from "./deposit";
  import ValidatorName from "../validators/ValidatorName.svelte";
  import LidoDeposit from "./LidoDeposit.svelte";
  import MakeDeposit from "./MakeDeposit.svelte";
  import MoreDeposits from "./MoreDeposits.svelte";
  import Operators from "./Operators.svelte";
  import { chainSummary, chainWord, preventsDeposit } from "./progress";
  import QueueProgress from "./QueueProgress.svelte";

  /**
   * Deposit by one of the operators. The chain takes the withdrawal address from the first deposit. So a small one comes first, and the
   * rest only after the chain has the planned address. The page does not show that address, which the payer must take from a wallet.
   */
  let { cluster }: { cluster: ClusterView } = $props();
  const app = useApp();
  const { node } = app;
  const id = $derived(cluster.id);
  const deposit = new Query(app.backend, "deposit");
  const keys = new Query(app.backend, "keys");
  const facts = new Query(app.backend, "cluster");

  function ask(): void {
    void deposit.ask({ cluster: id });
    void keys.ask({ cluster: id });
    void facts.ask({ cluster: id });
  }
  /** The file depends on the validators that need the deposit. */
  const due = $derived(JSON.stringify([cluster.deposit.step, cluster.deposit.validators]));
  $effect(() => {
    if (due !== "" && !node.stale) ask();
  });

  /** Its dialog stays open when the chain shows the deposit. */
  let order = $state.raw<DepositOrder | null>(null);
  const reply = $derived(deposit.latest);
  const money = (gwei: string): string => amountIn(reply?.network ?? "", gwei);
  const step = $derived.by((): DepositStep => {
    const known: DepositStep = cluster.deposit.step;
    // Another operator may have deposited since the node's last response.
    return node.stale && (known.kind === "first" || known.kind === "rest") ? { kind: "unknown" } : known;
  });
  const lido = $derived(reply?.lido ?? null);
  const file = $derived(lido === null ? fileFor(step, reply?.files ?? []) : (reply?.files[0] ?? null));
  const needed = $derived(file === null ? [] : neededDeposits(cluster.deposit, file));
  const backup = $derived((keys.latest?.practised_ms ?? null) !== null);
  const backups = $derived(backup && cluster.seats.every(hasBackup));
  const upgrade = $derived(node.view?.alerts.find(({ kind }) => kind.code === "new_rules") ?? null);
  const same = $derived(cluster.seats.every(isSame));
  const able = $derived(!cluster.seats.some(preventsDeposit));
  const pending = $derived(pendingDeposits(node.view, app.validators.all, id));
  const isPending = $derived(pending.length > 0);
  const ready = $derived(backups && same && able);
</script>

<Head
  title={lido === null ? t("deposit.title") : t("lido.heading")}
  sentence={step.kind === "complete"
    ? t("deposit.made")
    : step.kind === "elsewhere"
      ? t("activation.elsewhere")
      : lido === null
        ? t(step.kind === "rest" ? "deposit.arrived" : "deposit.sentence")
        : t("lido.sentence")}
/>
<div class="stack gap-4">
  <ErrorCard error={deposit.error} onretry={ask} />
  {#if upgrade !== null && step.kind !== "complete"}
    <Card title={upgrade.title}><p role="alert">{upgrade.text} {upgrade.action}</p></Card>
  {/if}
  {#if cluster.deposit.queue !== null}<Card quiet><QueueProgress queue={cluster.deposit.queue} /></Card>{/if}
  {#if step.kind === "elsewhere"}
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
    {@const wait = howLong(epochsMs(FINALITY_EPOCHS, node.view?.network))}
    <Card title={node.view?.node.lacks_finality === true ? t("deposit.noFinality") : t("deposit.settling", { wait })}>
      <p role="status">{t("deposit.settlingText")}</p>
    </Card>
  {:else if step.kind === "unknown"}
    <Card title={t("deposit.unknown")}><p role="status">{t("deposit.unknownText")}</p></Card>
  {:else if reply === null}
    {#if deposit.error === null}<Skeleton rows={4} />{/if}
  {:else if reply.withheld !== undefined}
    <Card>
      <div class="stack">
        {#if isPending}<Requests requests={pending} />{/if}
        <p role="alert">{reply.withheld}</p>
        <div><Button onclick={ask}>{t("error.retry")}</Button></div>
      </div>
    </Card>
  {:else if file === null}
    <Card><p>{t("deposit.noFile")}</p></Card>
  {:else}
    <div class="columns">
      <Card quiet={ready || lido !== null} title={t("deposit.before")}>
        <ol>
          <li>
            {@render mark(backups)}
            <div>
              <strong>{t("deposit.backup")}</strong>
              {#if !backup}<p>
                  {t("deposit.backupText")} <a href={href({ name: "keys", cluster: id })}>{t("formed.backupGo")}</a>
                </p>{/if}
              <Operators {cluster} about="backup" />
            </div>
          </li>
          <li>
            {@render mark(same)}
            <div>
              <strong>{t("deposit.same")}</strong>
              <Operators {cluster} about="lock" />
              {#if cluster.seats.some(needsConfirmation)}
                <p class="small muted">
                  {t("lock.hash")} <span class="number">{short(cluster.id)}</span><Copy
                    text={cluster.id}
                    what={t("lock.hash")}
                  />
                </p>
              {/if}
              <!-- Only Hearth shows these words. -->
              {#if cluster.seats.some((seat) => needsConfirmation(seat) && seat.lock !== "not_reported")}
                <p>{t("clusterWords.text")}</p>
                <Words words={facts.latest?.cluster_words ?? []} label={t("clusterWords.label")} />
              {/if}
            </div>
          </li>
          <li>
            {@render mark(cluster.seats.every(({ chain }) => chain === "following"))}
            <div>
              <strong>{chainSummary(cluster)}</strong>
              {#each cluster.seats.filter(({ chain }) => chain !== "following") as seat (seat.number)}<p>
                  <strong>{operatorTitle(seat)}</strong>
                  {chainWord(seat)}
                </p>{/each}
            </div>
          </li>
        </ol>
      </Card>
      {#if lido !== null}
        <LidoDeposit page={lido} {file} {ready} />
      {:else}
        <Card
          quiet={!ready}
          title={step.kind === "first"
            ? t("deposit.first", { amount: money(step.amount) })
            : t("deposit.rest", { amount: money(step.missing) })}
        >
          <div class="stack">
            {#if !isPending}<p><strong>{t("deposit.total", { amount: money(totalOf(step)) })}</strong></p>{/if}
            {#if step.kind === "first" && step.whole}
              <p><strong>{t("deposit.wholeText", { amount: money(step.amount) })}</strong></p>
            {/if}
            {#if step.kind === "first" && step.blind}<p>{t("deposit.blind")}</p>{/if}
            {#if step.validators < cluster.validators}<p>
                <strong>{count(step.kind === "rest" ? "deposit.someRest" : "deposit.some", step.validators)}</strong>
              </p>{/if}
            <details open={step.validators < cluster.validators}>
              <summary>{count("validators", step.validators)}</summary>
              {#each needed as { pubkey } (pubkey)}
                <p>
                  <ValidatorName {pubkey} />
                </p>
              {/each}
              {#if step.validators > needed.length}<p class="muted">
                  {count("deposit.more", step.validators - needed.length)}
                </p>{/if}
            </details>
            <p class="small muted">
              {t("deposit.checked", { network: reply.network })}
              {reply.real_money ? t("plan.real") : t("plan.test")}
            </p>
            <RealMoney test={!reply.real_money} />
            <MakeDeposit {cluster} {ready} onorder={(chosen) => (order = chosen)} />
          </div>
        </Card>
      {/if}
    </div>
  {/if}
  {#if reply !== null && lido === null && step.kind === "first" && order === null}
    <MoreDeposits {cluster} network={reply.network} onstored={ask} />
  {/if}
</div>
{#if order !== null}<StakeDialog kind="deposit" {...order} onclose={() => (order = null)} />{/if}

{#snippet mark(done: boolean)}
  {#if done}<Check size={22} color="var(--ok)" aria-label={t("ceremony.done")} />{:else}<Circle
      size={22}
      aria-label={t("deposit.open")}
    />{/if}
{/snippet}

<style>
  ol {
    display: grid;
    gap: var(--space-4);
  }
  ol > li {
    display: flex;
    gap: var(--space-3);
  }
  ol > li > :global(svg) {
    flex: none;
    margin-top: 0.1rem;
  }
  ol > li > div {
    display: grid;
    gap: var(--space-2);
    flex: 1;
    min-width: 0;
  }
  .number {
    overflow-wrap: anywhere;
  }
  dl {
    display: grid;
    gap: var(--space-2);
  }
  p {
    max-width: 46rem;
  }
</style>
