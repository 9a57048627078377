<script lang="ts">
  import { tick } from "svelte";
  import type { Forming as Lobby } from "$api";

  import Button from "../../components/Button.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import Moment from "../../components/Moment.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { focusScreen } from "../../lib/focus";
  import { textIn } from "../../lib/input";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { hasGloas } from "../../model/forks";
  import Keystores from "../existing/Keystores.svelte";
  import MissingClient from "../shared/MissingClient.svelte";
  import ConfirmWords from "./ConfirmWords.svelte";
  import Ceremony from "./Ceremony.svelte";
  import ChangeFacts from "./ChangeFacts.svelte";
  import Define from "./Define.svelte";
  import Formed from "./Formed.svelte";
  import FreeSeat from "./FreeSeat.svelte";
  import Invitations from "./Invitations.svelte";
  import ReadyCheck from "./ReadyCheck.svelte";
  import LeaveDialog from "./LeaveDialog.svelte";
  import PeerAddresses from "./PeerAddresses.svelte";
  import PlanFacts from "./PlanFacts.svelte";
  import Reach from "./Reach.svelte";
  import FormingProblem from "./FormingProblem.svelte";
  import { savedCharonSeats } from "./plan-drafts";
  import WaitingNodes from "./WaitingNodes.svelte";
  import { failedHere, guestsOf, isOrganizer, stageSentence } from "./words";

  /**
   * The screen for a cluster that's being created or changed. It polls the node, and shows the current stage:
   *
   * The organizer first fills the seats ("inviting"), or the node waits for a plan that's made outside Hearth
   * ("defining"). The operators then compare words to check that they have the same plan ("agreeing"), get ready in the
   * waiting room ("gathering"), and run the key ceremony ("ceremony"). It ends as "formed", or as "refused" if this
   * node can't take part.
   */

  const app = useApp();
  const { ownComputers } = app;
  const model = app.newCluster.open();
  $effect(() => model.follow());

  /** The numbers of the seats that the plan form reserved for operators who run Charon, Obol's client. */
  const charonSeats = savedCharonSeats(app);
  let isLeaveDialogOpen = $state(false);

  /** `undefined` until the node has replied, and `null` if no cluster is being set up. */
  const forming = $derived(model.forming);
  const change = $derived(forming ? forming.change : null);
  const reach = $derived(forming ? forming.reach : null);

  /**
   * Whether to offer Obol's relays. Operators who were added by node record (`named`), such as Charon users, only
   * connect for the key ceremony, and do so through a relay.
   */
  const needsObolRelay = $derived(
    forming?.stage === "gathering" && reach?.needs_relay === true && forming.seats.some((seat) => seat.named),
  );

  /** Whether the organizer's node can't connect to this one, which the key ceremony may require. */
  const isUnreachable = $derived(forming?.stage === "gathering" && failedHere(forming).includes("reach"));

  /** An invited operator only learns who has the seats once the organizer's node has responded. */
  const knowsSeats = $derived(forming?.seats.some((seat) => seat.taken) ?? false);

  /** The user's node in seat 1, while the heading says to add the other computers from there. */
  const firstNode = $derived.by(() => {
    if (forming?.stage !== "inviting" || forming.me === 1 || ownComputers.company !== "own") return undefined;
    if (forming.seats.every(({ taken }) => taken)) return undefined;
    return app.nodes.on(ownComputers.seats.nodeIn(forming.plan, 1));
  });

  const stage = $derived(forming?.stage);
  const title = $derived.by(() => {
    if (stage === "agreeing") return ownComputers.t("confirmWords.title");
    if (stage === "gathering") return t("readyCheck.title");
    if (stage === "ceremony") return t("ceremony.title");
    return textIn(forming?.plan.name ?? "") ?? t("forming.title");
  });

  // Each stage is like a new screen, so reset the focus when the stage changes.
  $effect(() => {
    void stage;
    void tick().then(focusScreen);
  });

  $effect(() => {
    if (forming?.formed && change === null) ownComputers.seats.markFormed(forming.plan, forming.formed.cluster);
  });

  async function leave(): Promise<void> {
    const inCeremony = forming?.stage === "ceremony";
    const abandoned = inCeremony || change !== null ? undefined : forming?.plan;
    const done = await model.act("leave_forming", { confirmed: true });
    if (done && abandoned !== undefined) ownComputers.seats.forget(abandoned);
    isLeaveDialogOpen = false;
    // Stopping a ceremony doesn't end the setup, so stay on this screen for another attempt.
    if (done && !inCeremony) app.router.go({ name: "home" });
  }
</script>

{#snippet reachability(lobby: Lobby)}
  <Reach
    reach={lobby.reach}
    invites={isOrganizer(lobby)}
    isChange={change !== null}
    leads={lobby.stage === "inviting" && lobby.seats.every(({ link }) => link === null)}
    busy={model.busy}
    onchoose={(choice) => void model.act("set_reach", choice)}
  />
{/snippet}

{#if forming === undefined}
  <Head title={t("forming.title")} />
  {#if model.refreshError === null}<Skeleton rows={4} />{:else}<ErrorCard
      error={model.refreshError}
      onretry={() => {
        void model.refresh();
      }}
    />{/if}
{:else if forming === null}
  <Head title={t("forming.title")} sentence={t("forming.nothing")} />
  <div class="buttons">
    <Button
      kind="first"
      onclick={() => {
        app.router.go({ name: "join", link: null });
      }}
    >
      {t("clusters.join")}
    </Button>
    <Button
      onclick={() => {
        app.router.go({ name: "start", question: "what" });
      }}
    >
      {t("clusters.start")}
    </Button>
  </div>
{:else}
  {const isFormed = $derived(forming.stage === "formed" && change === null)}
  {const showsInviteHeading = $derived(
    forming.stage === "inviting" && change === null && forming.seats.some(({ link }) => link !== null),
  )}
  {#if !isFormed && !showsInviteHeading}
    <Head
      {title}
      sentence={forming.stage === "formed" ? t("keyChange.formed") : stageSentence(forming, ownComputers.t)}
    />
  {/if}
  <div class="stack gap-4">
    {#if showsInviteHeading}
      <Moment
        compact
        title={ownComputers.t("committee.ask.invite")}
        sentence={ownComputers.t("invite.sentence", { name: forming.plan.name })}
      />
    {/if}
    <!-- A node that's waiting already has a button below. -->
    {#if firstNode !== undefined && !firstNode.isShown && !firstNode.isWaiting}
      {const { id, name } = $derived(firstNode)}
      <div><Button small onclick={() => void app.nodes.show(id)}>{t("ownSeat.switchTo", { name })}</Button></div>
    {/if}
    {#if ownComputers.count > 1 && forming.stage !== "agreeing" && forming.stage !== "formed"}<WaitingNodes />{/if}
    {#if forming.trouble !== null}<FormingProblem {forming} />{/if}
    {#if forming.needs_keystores}<Keystores title={t("split.again")} onopened={() => void model.refresh()} />{/if}
    {#if change !== null && forming.stage !== "agreeing"}<ChangeFacts {change} {forming} {model} />{/if}
    <ErrorCard error={model.refreshError} />
    {#if model.error !== null}
      <div
        {@attach (card) => {
          card.scrollIntoView({ block: "nearest" });
        }}
      >
        <ErrorCard error={model.error} />
      </div>
    {/if}
    {#if reach !== null && (forming.stage === "inviting" || needsObolRelay)}{@render reachability(forming)}{/if}
    {#if forming.stage === "agreeing"}
      <!-- Reset the form if the plan changes, because a confirmation only applies to one plan. -->
      {#key forming.definition_hash}<ConfirmWords {forming} {model} />{/key}
    {:else if forming.stage === "defining"}
      <Define {forming} {model} />
    {:else if forming.stage === "gathering" && forming.record !== null}
      <PeerAddresses {forming} {model} />
    {:else if forming.stage === "gathering"}
      <ReadyCheck {forming} {model} />
      {#if forming.plan.shared !== undefined}<MissingClient />{/if}
    {:else if forming.stage === "ceremony"}
      <Ceremony {forming} />
    {:else if isFormed}
      <Formed {forming} {model} />
    {/if}
    {#if reach !== null && isUnreachable && !needsObolRelay}{@render reachability(forming)}{/if}
    {#if knowsSeats && forming.stage !== "formed" && forming.stage !== "refused" && forming.stage !== "defining"}
      <Invitations
        {forming}
        forCharon={charonSeats}
        offersCharon={!hasGloas(forming.plan.network, app.node.view)}
        {model}
        changed={app.node.cluster(change?.cluster ?? "")}
      />
    {/if}
    {#if forming.stage !== "agreeing" && forming.stage !== "formed" && forming.stage !== "defining"}
      <Disclosure title={t("forming.plan")}><PlanFacts plan={forming.plan} isChange={change !== null} /></Disclosure>
    {/if}
    {#if forming.stage !== "formed"}
      <div class="row">
        <FreeSeat
          seats={guestsOf(forming)}
          effect={ownComputers.t("seats.freeText")}
          busy={model.busy}
          onfree={(seat) => void model.act("reopen_seat", { seat })}
        />
        <Button
          kind="quiet"
          small
          onclick={() => {
            isLeaveDialogOpen = true;
          }}
        >
          {forming.stage === "ceremony"
            ? t("forming.stopCeremony")
            : !isOrganizer(forming)
              ? t("forming.leaveSeat")
              : change === null
                ? t("forming.giveUp")
                : t("forming.cancelChange")}
        </Button>
      </div>
    {/if}
  </div>
  {#if isLeaveDialogOpen}
    <LeaveDialog
      {forming}
      busy={model.busy}
      onclose={() => {
        isLeaveDialogOpen = false;
      }}
      onleave={() => {
        void leave();
      }}
    />
  {/if}
{/if}
