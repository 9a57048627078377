<script lang="ts">
  import type { ClusterView, SharedAction, SharedStakeView } from "$api";

  import Card from "../../components/Card.svelte";
  import Folds from "../../components/Folds.svelte";
  import Head from "../../components/Head.svelte";
  import Moment from "../../components/Moment.svelte";
  import Steps from "../../components/Steps.svelte";
  import { focusScreen } from "../../lib/focus";
  import { names } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { operatorName } from "../../model/words";
  import RealClusterOffer from "../../shell/practice/RealClusterOffer.svelte";
  import QueueProgress from "../deposit/QueueProgress.svelte";
  import Actions from "../stake/Actions.svelte";
  import Warnings from "../stake/Warnings.svelte";
  import ChainWait from "./ChainWait.svelte";
  import History from "./History.svelte";
  import Members from "./Members.svelte";
  import MissingClient from "./MissingClient.svelte";
  import NextStep from "./NextStep.svelte";
  import { awaitsFinality, choiceOf, isAwaited, isFunding, rareOffers, showsClaim, type Choice } from "./offers";
  import OwnWallet from "./OwnWallet.svelte";
  import Paste from "./Paste.svelte";
  import Readiness from "./Readiness.svelte";
  import Reserves from "./Reserves.svelte";
  import SafeFacts from "./SafeFacts.svelte";
  import SharedDialog from "./SharedDialog.svelte";
  import Shortfall from "./Shortfall.svelte";
  import { ether } from "./words";

  /**
   * The page of a shared stake, in which a cluster's members pool their ETH in a Safe. It covers everything from
   * verifying their wallets (the "trial" step) to the last payout.
   *
   * `lacksWallet` is set if the node runs on a server, and the user still has to confirm a new Safe owner on this
   * computer.
   */
  let {
    cluster,
    shared,
    lacksWallet = false,
    onconfirmed,
  }: { cluster: ClusterView; shared: SharedStakeView; lacksWallet?: boolean; onconfirmed?: () => void } = $props();
  /** The funding steps. "deposit" sends the first 1 ETH, and "rest" sends the other 31. */
  const STEPS = ["trial", "create", "pay", "deposit", "rest"] as const;
  const REFRESH_MS = 4_000;
  const { backend, clock, node, practice } = useApp();
  const { id, deposit } = $derived(cluster);
  const { obstacle } = $derived(shared);

  /** The action whose dialog is open. */
  let chosen = $state.raw<Choice | null>(null);
  let lastAction = $state.raw<{ action: SharedAction; atMs: number } | null>(null);
  /** The action that the user last completed, while its transaction isn't in a block yet. */
  const pending = $derived(lastAction !== null && isAwaited(lastAction.action, shared) ? lastAction : null);
  const ownMember = $derived(shared.members.find((member) => member.own));

  // Each request makes the node read the Safe again. The result arrives with the node's next status update.
  const refreshQuery = new Query(backend, "shared_stake");
  $effect(() => {
    if (node.stale) return undefined;
    void refreshQuery.ask({ cluster: id });
    return clock.every(REFRESH_MS, () => {
      if (!refreshQuery.busy) void refreshQuery.ask({ cluster: id });
    });
  });

  const step = $derived(
    shared.step === "deposit" && ["rest", "complete"].includes(deposit.step.kind) ? "rest" : shared.step,
  );
  /** Whether a member's wallet was replaced in the Safe, and this node hasn't confirmed the new one yet. */
  const hasUnconfirmedWallet = $derived(shared.members.some((member) => member.wallet_to_confirm !== null));
  /** A warning about money from an unknown sender, unless the page is already asking the user about it. */
  const unknownSenderWarning = $derived(
    shared.unknown_origin_wei === null || showsClaim(shared)
      ? undefined
      : t(isFunding(shared) ? "shared.unassigned" : "shared.unexplained", { amount: ether(shared.unknown_origin_wei) }),
  );
  const warnings = $derived(
    [obstacle?.reason, shared.unknown_transaction?.reason, unknownSenderWarning].filter(
      (reason) => reason !== undefined,
    ),
  );
  /** The other operators who haven't verified a wallet yet. */
  const unverifiedOperators = $derived(
    cluster.seats.filter(({ me, number }) => !me && shared.members.every(({ operator }) => operator !== number)),
  );
  const otherActions = $derived(
    rareOffers(shared).map(({ kind, refusal }) => ({
      label: t(`shared.rare.${kind}`),
      purpose: t(`shared.purpose.${kind}`),
      refusal,
      choose: () => (chosen = choiceOf(kind)),
    })),
  );
  const onchoose = (choice: Choice): void => {
    chosen = choice;
  };
</script>

{#if shared.stake_returned === true}
  <div class="ending">
    <Moment
      compact={practice === null}
      title={t("milestone.payout")}
      figure={ownMember === undefined ? undefined : ether(ownMember.paid_out_wei)}
      sentence={ownMember === undefined ? shared.detail : t("shared.returned.text")}
    >
      <RealClusterOffer />
    </Moment>
  </div>
{:else if pending !== null && obstacle === null && shared.shortfall === undefined}
  <!-- Until the transaction is in a block, the node's headline would still ask for someone to send it. -->
  <Head answers title={t("shared.page")} sentence={t("shared.wait.headline")} />
{:else}
  <Head answers title={t("shared.page")} sentence={shared.headline} more={shared.detail ?? null} />
{/if}
{#if isFunding(shared) && obstacle === null}
  <Steps
    label={t("shared.page")}
    steps={STEPS.map((stepName) => ({ name: t(`shared.stage.${stepName}`) }))}
    at={STEPS.findIndex((stepName) => stepName === step)}
  />
{/if}
<div class="stack gap-4 page">
  {#if shared.shortfall !== undefined}<Shortfall cluster={id} shortfall={shared.shortfall} />{/if}
  <Warnings {warnings} tone={obstacle?.kind === "changed" ? "error" : "warning"} />
  {#if obstacle?.kind === "unreadable"}<MissingClient />{/if}
  {#if obstacle?.kind === "no_plan"}
    <Card><Paste leads cluster={id} kind="set_plan" /></Card>
  {:else if shared.members.length > 0}
    {#if hasUnconfirmedWallet || lacksWallet}
      <Card>
        <Paste
          leads={hasUnconfirmedWallet}
          cluster={id}
          kind="confirm_wallet"
          among={shared}
          ondone={() => onconfirmed?.()}
        />
      </Card>
    {/if}
    {#if pending !== null || (awaitsFinality(shared) && obstacle === null)}
      <ChainWait {shared} {pending} onfailed={() => (lastAction = null)} />
    {/if}
    {#if pending === null && !node.stale}
      <NextStep cluster={id} {shared} leads={!hasUnconfirmedWallet} {onchoose} />
    {/if}
    {#if ownMember === undefined}<OwnWallet {onchoose} />{/if}
    {#if step === "trial" && unverifiedOperators.length > 0}<p>
        {t("stopped.waiting", { names: names(unverifiedOperators.map(operatorName)) })}
      </p>{/if}
    {#if !isFunding(shared) && deposit.queue !== null}<div><QueueProgress queue={deposit.queue} /></div>{/if}
    <Members {shared} />
    <Reserves {shared} {onchoose} />
    {#if isFunding(shared)}<Readiness {cluster} />{/if}
    <Folds>
      <History {shared} />
      <Card
        title={t("shared.fold.rare")}
        value={t(isFunding(shared) ? "shared.fold.rareFunding" : "shared.fold.rareStaking")}
        opens={deposit.step.kind === "elsewhere" || (isFunding(shared) && obstacle?.kind === "changed")}
      >
        <Actions offers={otherActions} />
      </Card>
      <Card title={t("shared.fold.paste")} value={t("shared.fold.pasteWhen")}>
        <Paste cluster={id} kind="import" ondone={focusScreen} />
      </Card>
      <Card
        title={t("shared.fold.safe")}
        value={t("shared.fold.signers", { threshold: shared.threshold, n: shared.members.length })}
      >
        <SafeFacts cluster={id} {shared} />
      </Card>
    </Folds>
  {/if}
</div>
{#if chosen !== null}
  <SharedDialog
    cluster={id}
    {shared}
    choice={chosen}
    ondone={(action) => {
      lastAction = { action, atMs: clock.now() };
      chosen = null;
    }}
    onclose={() => (chosen = null)}
  />
{/if}

<style>
  .ending {
    margin-bottom: var(--space-4);
  }
  .page {
    overflow-wrap: break-word;
  }
</style>
