<script lang="ts">
  import type { ClusterView, DepositCheck, DepositStep } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import HexValue from "../../components/HexValue.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { count, t } from "../../lib/messages";
  import { amount } from "../../lib/money";
  import { alertId } from "../../model/alerts";
  import { useApp } from "../../model/app.svelte";
  import { amountIn } from "../../model/currency";
  import { Query } from "../../model/query.svelte";
  import { epochsMs, FINALITY_EPOCHS } from "../../model/waits";
  import PassphraseCheck from "../keys/PassphraseCheck.svelte";
  import RealMoney from "../RealMoney.svelte";
  import Figure from "../stake/Figure.svelte";
  import type { DepositOrder } from "../stake/order.svelte";
  import Requests from "../stake/Requests.svelte";
  import StakeDialog from "../stake/StakeDialog.svelte";
  import Wait from "../stake/Wait.svelte";
  import ValidatorName from "../validators/ValidatorName.svelte";
  import AddressOwner from "./AddressOwner.svelte";
  import Conditions from "./Conditions.svelte";
  import { areSent, fileFor, hasBackup, isSame, neededDeposits, pendingDeposits, totalOf } from "./deposit";
  import Deposited from "./Deposited.svelte";
  import LidoDeposit from "./LidoDeposit.svelte";
  import MakeDeposit from "./MakeDeposit.svelte";
  import MoreDeposits from "./MoreDeposits.svelte";
  import OverrideCheck from "./OverrideCheck.svelte";
  import { preventsDeposit } from "./progress";
  import QueueProgress from "./QueueProgress.svelte";

  /**
   * The Deposit page, on which one operator pays the stake for the whole cluster.
   *
   * The chain takes a validator's withdrawal address from its first deposit. So a small deposit is made first (the step
   * "first"), and once it's final ("settling") and the chain has the planned address, the remainder follows ("rest").
   * If the chain has a different address, the step is "elsewhere". Otherwise this page doesn't show the withdrawal
   * address, because the payer must take it from a wallet.
   */
  let { cluster }: { cluster: ClusterView } = $props();

  const app = useApp();
  const { node } = app;
  const id = $derived(cluster.id);
  const depositQuery = new Query(app.backend, "deposit");
  const keysQuery = new Query(app.backend, "keys");
  const clusterQuery = new Query(app.backend, "cluster");

  /** The failed checks that the user has chosen to override, so that the node releases the deposit files for Lido. */
  let overrides = $state.raw<DepositCheck[]>([]);

  function load(): void {
    void depositQuery.ask({ cluster: id, overrides });
    void keysQuery.ask({ cluster: id });
    void clusterQuery.ask({ cluster: id });
  }

  /**
   * Changes whenever the deposit files need to be reloaded. They depend on which validators need a deposit, and on
   * which forks the operators support.
   */
  const reloadKey = $derived(
    JSON.stringify([cluster.deposit.step, cluster.deposit.validators, cluster.seats.map((seat) => seat.latest_fork)]),
  );
  $effect(() => {
    // The key is never empty. It's only read so that this effect runs again when it changes.
    if (reloadKey !== "" && !node.stale) load();
  });

  /** The deposit whose dialog is open. It's kept here so that the dialog stays open when the step changes. */
  let order = $state.raw<DepositOrder | null>(null);
  const reply = $derived(depositQuery.latest);
  const formatAmount = (gwei: string): string => amountIn(reply?.network ?? "", gwei);
  const step = $derived.by((): DepositStep => {
    const reported: DepositStep = cluster.deposit.step;
    // Another operator may have deposited since the node's last response.
    return node.stale && (reported.kind === "first" || reported.kind === "rest") ? { kind: "unknown" } : reported;
  });

  /** The URL of Lido's upload page if Lido provides the stake, in which case no operator may deposit. */
  const lidoUrl = $derived(reply?.lido ?? null);
  const file = $derived(lidoUrl === null ? fileFor(step, reply?.files ?? []) : (reply?.files[0] ?? null));
  const depositsToMake = $derived(file === null ? [] : neededDeposits(cluster.deposit, file));

  const hasOwnBackup = $derived((keysQuery.latest?.practised_ms ?? null) !== null);
  const allHaveBackups = $derived(hasOwnBackup && cluster.seats.every(hasBackup));

  /** The alerts about network upgrades that this version of Hearth doesn't support. */
  const upgradeAlerts = $derived(node.view?.alerts.filter(({ kind }) => kind.code === "new_rules") ?? []);

  const allHaveSameLock = $derived(cluster.seats.every(isSame));
  const allNodesReady = $derived(!cluster.seats.some(preventsDeposit));
  const pending = $derived(pendingDeposits(node.view, app.validators.all, id));
  const isPending = $derived(pending.length > 0);
  const isChecklistComplete = $derived(allHaveBackups && allHaveSameLock && allNodesReady);

  const isSent = $derived(step.kind === "settling" || ("amount" in step && areSent(pending, step.validators)));

  /** Who owns the withdrawal address. That only matters while a deposit is due, and the user hasn't begun one. */
  const isOwnerRelevant = $derived("amount" in step && lidoUrl === null && !isPending);
  const owner = $derived(isOwnerRelevant ? app.withdrawalOwners.of(cluster) : "user");

  const title = $derived.by(() => {
    if (lidoUrl !== null) return t("lido.heading");
    if (isSent) return t("deposit.onItsWay");
    if (owner !== "user") return t(owner === "other" ? "deposit.title.waiting" : "deposit.title.ask");
    return t(isPending || app.withdrawalOwners.of(cluster) === "user" ? "deposit.title" : "steps.deposit");
  });
  const sentence = $derived.by(() => {
    if (step.kind === "elsewhere") return t("activation.elsewhere");
    if (lidoUrl !== null) return t("lido.sentence");
    if (isSent) return undefined;
    if (owner === "other") return t("deposit.waiting");
    if (step.kind === "rest") return t("deposit.arrived");
    return app.ownComputers.t("deposit.sentence");
  });

  /** The deposited amount as text. It's only shown until activation, after which the balance differs from it. */
  const depositedAmount = $derived.by(() => {
    const coin = node.view?.network?.coin;
    if (!coin || cluster.stage !== "queued" || cluster.deposit.stake === "0") return undefined;
    const each = amount(cluster.deposit.stake, coin);
    return cluster.validators === 1 ? each : `${cluster.validators} × ${each}`;
  });
</script>

{#snippet conditions()}<Conditions
    {cluster}
    backup={hasOwnBackup}
    words={clusterQuery.latest?.cluster_words ?? []}
  />{/snippet}

{#if step.kind === "vanished"}
  <Head title={t("deposit.vanished")} />
{:else if step.kind !== "complete"}
  <Head {title} {sentence} />
{/if}
<div class="stack gap-4 deposit">
  <ErrorCard error={depositQuery.error} onretry={load} />
  {#if step.kind !== "complete"}
    {#each upgradeAlerts as alert (alertId(alert))}
      <Card title={alert.title}><p role="alert">{alert.text} {alert.action}</p></Card>
    {/each}
  {/if}

  {#if step.kind === "elsewhere"}
    <Card title={t("deposit.elsewhere")}>
      <div class="stack gap-4" role="alert">
        <p><strong>{count("deposit.elsewhereText", step.validators)}</strong></p>
        <dl>
          <dt>{t("deposit.found")}</dt>
          <dd><HexValue value={step.found} /></dd>
          <dt>{t("deposit.planned")}</dt>
          <dd><HexValue value={step.planned} /></dd>
        </dl>
        <p>{app.ownComputers.t("deposit.elsewhereWhy")}</p>
      </div>
    </Card>
  {:else if step.kind === "vanished"}
    <Card><p role="alert">{t("deposit.vanishedText")}</p></Card>
  {:else if step.kind === "complete"}
    <Deposited figure={depositedAmount}>
      {#if cluster.deposit.queue !== null}<div><QueueProgress queue={cluster.deposit.queue} /></div>{/if}
    </Deposited>
  {:else if step.kind === "settling"}
    {#if node.view?.node.lacks_finality === true}
      <Card title={t("deposit.noFinality")}><p role="status">{t("deposit.settlingText")}</p></Card>
    {:else}
      <Card><Wait text={t("deposit.settlingText")} forMs={epochsMs(FINALITY_EPOCHS, node.view?.network)} /></Card>
    {/if}
  {:else if step.kind === "unknown"}
    <Card title={t("deposit.unknown")}><p role="status">{t("deposit.unknownText")}</p></Card>
  {:else if reply === null}
    {#if depositQuery.error === null}<Skeleton rows={4} />{/if}
  {:else if reply.withheld !== undefined}
    <Card>
      <div class="stack">
        {#if isPending}<Requests requests={pending} />{/if}
        <p role="alert">{reply.withheld}</p>
        <div><Button onclick={load}>{t("error.retry")}</Button></div>
        <OverrideCheck check={reply.overridable} onoverride={(check) => (overrides = [...overrides, check])} />
      </div>
    </Card>
  {:else if file === null}
    <Card><p>{t("deposit.noFile")}</p></Card>
  {:else}
    {#if lidoUrl !== null}
      <PassphraseCheck {cluster}>
        <LidoDeposit page={lidoUrl} {file} ready={isChecklistComplete} warnings={reply.warnings ?? []} />
      </PassphraseCheck>
    {:else}
      <Card>
        <div class="stack">
          {#if !isPending}
            <div>
              <Figure
                label={step.kind === "rest" ? t("deposit.rest") : t("deposit.first")}
                amount={formatAmount(totalOf(step))}
              />
              {#if step.validators > 1}<p>
                  {t("deposit.forEach", {
                    amount: formatAmount(step.kind === "rest" ? step.missing : step.amount),
                    n: step.validators,
                  })}
                </p>{/if}
            </div>
          {/if}
          {#if step.kind === "first" && step.whole}
            <p>
              <strong>
                {app.ownComputers.t("deposit.wholeText", {
                  threshold: cluster.threshold,
                  amount: formatAmount(step.amount),
                })}
              </strong>
            </p>
          {/if}
          {#if step.kind === "first" && step.blind}<p>{t("deposit.blind")}</p>{/if}
          {#if step.validators < cluster.validators}<p>
              <strong>{count(step.kind === "rest" ? "deposit.someRest" : "deposit.some", step.validators)}</strong>
            </p>{/if}

          <RealMoney test={!reply.real_money} />
          <PassphraseCheck {cluster}>
            <AddressOwner
              {cluster}
              {owner}
              canChange={isOwnerRelevant}
              addresses={depositsToMake.map((deposit) => deposit.withdrawal_address)}
            >
              <MakeDeposit
                {cluster}
                ready={isChecklistComplete}
                isOwner={owner === "user"}
                onorder={(chosen) => (order = chosen)}
              />
            </AddressOwner>
          </PassphraseCheck>
          <p class="small muted">
            {t(reply.real_money ? "forming.realMoney" : "forming.testMoney", { network: reply.network })}
          </p>
        </div>
      </Card>
    {/if}
    {#if isChecklistComplete}
      <Disclosure title={t("deposit.checklist")}>{@render conditions()}</Disclosure>
    {:else}
      <Card quiet title={app.ownComputers.t("deposit.before")}>{@render conditions()}</Card>
    {/if}
    {#if lidoUrl === null}
      <Disclosure title={count("deposit.keys", step.validators)} open={step.validators < cluster.validators}>
        {#each depositsToMake as { pubkey } (pubkey)}
          <ValidatorName {pubkey} isWhole />
        {/each}
        {#if step.validators > depositsToMake.length}<p class="muted">
            {count("deposit.more", step.validators - depositsToMake.length)}
          </p>{/if}

        <p class="small muted">{t("deposit.checked", { network: reply.network })}</p>
      </Disclosure>
    {/if}
  {/if}
  {#if cluster.deposit.queue !== null && step.kind !== "complete"}<div>
      <QueueProgress queue={cluster.deposit.queue} />
    </div>{/if}
  {#if reply !== null && lidoUrl === null && step.kind === "first" && order === null}
    <MoreDeposits {cluster} network={reply.network} onstored={load} />
  {/if}
</div>
{#if order !== null}<StakeDialog kind="deposit" {...order} onclose={() => (order = null)} />{/if}

<style>
  .deposit {
    max-width: 40rem;
  }
  dl {
    display: grid;
    gap: var(--space-2);
  }
</style>
