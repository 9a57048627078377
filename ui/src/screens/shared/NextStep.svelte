<script lang="ts">
  import type { SharedKind, SharedStakeView, WalletResult } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { BLOCK_MS } from "../../model/waits";
  import Figure from "../stake/Figure.svelte";
  import SentQuestion from "../stake/SentQuestion.svelte";
  import Wait from "../stake/Wait.svelte";
  import Claim from "./Claim.svelte";
  import { dustNote, isDustPayout } from "./fees";
  import { byProgress, nextActions, offerOf, showsClaim, type Choice } from "./offers";
  import Proposal from "./Proposal.svelte";
  import Risk from "./Risk.svelte";
  import { ether } from "./words";

  /**
   * What the user can do next in a shared stake: approve or send an open proposal, or start the next action. Nothing is
   * shown if there's nothing to do. `leads` is false if the page already has a primary button elsewhere.
   */
  let {
    cluster,
    shared,
    leads,
    onchoose,
  }: { cluster: string; shared: SharedStakeView; leads: boolean; onchoose: (choice: Choice) => void } = $props();
  const changeQuery = new Query(useApp().backend, "change_shared");
  /** The user's own payment, while it isn't in a block yet. */
  const { payment } = $derived(shared);
  const actions = $derived(nextActions(shared));
  const proposals = $derived(byProgress(shared));
  /** The proposal that gets the primary button. */
  const primaryProposal = $derived(
    proposals.find((proposal) => (proposal.can_execute || proposal.can_sign) && isWorthIt(proposal.kind)),
  );
  /** Whether the first action gets the primary button instead. A proposal with a `refusal` can't go ahead. */
  const isActionPrimary = $derived(leads && shared.refunded !== true && proposals.every((one) => one.refusal !== null));
  /** Whether the user has said that they sent some of the money from an unknown sender. */
  const hasClaimed = $derived((shared.claimed_wei ?? "0") !== "0");
  const ownMember = $derived(shared.members.find((one) => one.own));
  /** Why the deposit can't be proposed, unless the page already explains that elsewhere. */
  const depositRefusal = $derived.by(() => {
    if (shared.step !== "deposit" || shared.obstacle !== null || proposals.length > 0) return null;
    if (shared.asks_for_claim === true || shared.settling) return null;

    const reason = offerOf(shared, "deposit")?.refusal ?? null;
    return reason === shared.detail ? null : reason;
  });

  function isWorthIt(kind: SharedKind): boolean {
    return kind !== "payout" || !isDustPayout(shared);
  }

  /** Tells the node whether the user's wallet sent the payment. */
  function onanswer(result: WalletResult): void {
    void changeQuery.ask({ cluster, change: { kind: "sent", result } });
  }
</script>

{#if showsClaim(shared) || payment !== null || actions.length > 0 || depositRefusal !== null || proposals.length > 0}
  <Card>
    <div class="stack gap-4">
      {#if showsClaim(shared)}<Claim {cluster} {shared} />{/if}
      {#each proposals as proposal (proposal.hash)}
        <Proposal {shared} {proposal} leads={leads && proposal === primaryProposal} {onchoose} />
      {/each}
      {#if proposals.length > 1}<p class="small muted">{t("shared.open.onlyOne")}</p>{/if}
      {#if depositRefusal !== null}<p role="status">{depositRefusal}</p>{/if}
      {#if payment?.result.kind === "sent"}
        <Wait forMs={BLOCK_MS}>{#snippet late()}<SentQuestion isSent {onanswer} />{/snippet}</Wait>
      {:else if payment !== null}
        <p>{t("sign.stage.unknown")}</p>
        <SentQuestion {onanswer} />
      {:else}
        {#each actions as next, index (next.kind)}
          {const note = $derived(next.kind === "payout" ? dustNote(shared) : null)}
          <div class="stack">
            {#if ownMember !== undefined && next.kind === "payout" && index === 0}
              <Figure label={t("shared.mine.waitingLong")} amount={ether(ownMember.waiting_wei)} />
            {/if}
            {#if next.kind === "pay"}<Risk risk={shared.risk} />
              <p class="small">{t("risk.izar")}</p>{/if}
            <div class="row">
              <Button
                kind={isActionPrimary && index === 0 && isWorthIt(next.kind) ? "first" : "plain"}
                onclick={() => {
                  onchoose(next.choice);
                }}
              >
                {t(next.kind === "pay" && hasClaimed ? "shared.claim.payRest" : `shared.do.${next.kind}`)}
              </Button>
              <p class="why">{note ?? t(`shared.why.${next.kind}`, { threshold: shared.threshold })}</p>
            </div>
          </div>
        {/each}
      {/if}
      <ErrorCard error={changeQuery.error} />
    </div>
  </Card>
{/if}

<style>
  .why {
    flex: 1 1 14rem;
  }
</style>
