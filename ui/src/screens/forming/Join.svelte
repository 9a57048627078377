<script lang="ts">
  import type { InviteReply, ReadChangeRequest } from "$api";
  import { tick, untrack } from "svelte";

  import Button from "../../components/Button.svelte";
  import ConfirmForm from "../../components/ConfirmForm.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import Moment from "../../components/Moment.svelte";
  import TextField from "../../components/TextField.svelte";
  import { focusScreen } from "../../lib/focus";
  import { names } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { isChange, isNewcomer } from "../../model/key-shares";
  import { Query } from "../../model/query.svelte";
  import Controller from "../controller/Controller.svelte";
  import { followsChain } from "../existing/steps";
  import PlaceNote from "../server/PlaceNote.svelte";
  import { screenAfter } from "../setup/path";
  import Bargain from "./Bargain.svelte";
  import Busy from "./Busy.svelte";
  import ClaimInvitation from "./ClaimInvitation.svelte";
  import InvitationDetails from "./InvitationDetails.svelte";
  import InvitationInput from "./InvitationInput.svelte";
  import InvitationPlace from "./InvitationPlace.svelte";
  import InvitedStake from "./InvitedStake.svelte";
  import IpNotice from "./IpNotice.svelte";
  import OwnSeat from "./OwnSeat.svelte";
  import { OwnSeatInput } from "./own-seat.svelte";
  import { addressIn, invitedSeats, mayInvite } from "./plan";
  import PlanWarnings from "./PlanWarnings.svelte";
  import Requirements from "./Requirements.svelte";
  import RiskList from "./RiskList.svelte";
  import { committeeRiskFacts, riskFactsOf } from "./risks";
  import { nameIn } from "./words";

  /**
   * Invitation to a cluster: shows the plan, then takes the seat. The invitation comes from a link, a file, or a
   * `request` that another operator of an existing cluster has sent to this node.
   */
  let { link, request }: { link: string | null; request?: ReadChangeRequest } = $props();
  const app = useApp();
  const risksId = $props.id();
  const model = app.newCluster.open();
  const committee = app.committee.open();
  const preview = new Query(app.backend, "read_invite");
  const sent = new Query(app.backend, "read_change");
  const own = new OwnSeatInput(app);

  // Kept while the user looks at another page, such as the one about beacon nodes.
  let text = $state(untrack(() => (request === undefined ? (link ?? app.invitation) : "")));
  $effect(() => {
    if (request === undefined) app.invitation = text;
  });
  $effect(() => {
    if (!app.node.connected) return;
    untrack(() => {
      if (request !== undefined) void sent.ask(request);
    });
  });
  let file = $state("");

  const hasText = $derived(text.trim() !== "");
  const previewed = $derived(preview.answer.kind === "done" && hasText ? preview.answer.reply : null);
  const invite = $derived(sent.latest ?? previewed);
  $effect(() => {
    app.ownComputers.invite = invite;
    return () => (app.ownComputers.invite = null);
  });
  $effect(() => {
    if (invite === null || app.ownComputers.count === 1) return;
    own.suggestion = t("ownSeat.name", { seat: invite.seat });
    return () => (own.suggestion = "");
  });
  const readError = $derived(sent.error ?? preview.error);

  /** Only an invitation to a committee of SSV Network has them. */
  const terms = $derived(invite?.committee);
  /** The cluster of this node that the invitation would change, if any. */
  const changedCluster = $derived(app.node.cluster(invite?.change ?? ""));
  // The name in a link can be any. The sender of a request is known by the key of their node.
  const organizer = $derived(
    request === undefined ? (invite?.organiser ?? "") : nameIn(changedCluster, request.operator),
  );
  const { leaving = [] }: { leaving?: number[] } = $derived(invite ?? {});
  const leavingNames = $derived(leaving.map((number) => nameIn(changedCluster, number)));
  /** Whether this operator is not in the cluster yet. */
  const isNew = $derived(invite !== null && isNewcomer(invite, app.node.view?.clusters ?? []));

  // This comes before the details, because the warnings among them are about the computer that runs the node.
  const asksPlace = $derived(isNew && invite?.obstacle === null && app.place.needsAnswer);

  /** Stake of which this person brings a part. A change of operators moves none. */
  const shared = $derived(invite === null || isChange(invite) ? undefined : invite.plan.shared);
  let walletText = $state("");
  const wallet = $derived(shared === undefined ? null : addressIn(walletText));
  const needsWallet = $derived(shared !== undefined && wallet === null);

  const title = $derived.by(() => {
    if (invite === null || model.unfinished !== null) {
      return t(request === undefined ? "join.title" : "keyChange.title");
    }
    if (terms !== undefined) return t("join.committee", { organizer });
    if (isNew) return app.ownComputers.t("join.preview", { organizer, name: invite.plan.name });
    return t("verdict.change", { name: organizer });
  });
  $effect(() => {
    void [title, asksPlace];
    void tick().then(focusScreen);
  });
  const seats = $derived(
    invite !== null && isNew ? invitedSeats(invite, own.seat.nickname, app.ownComputers.inInvite(invite)) : null,
  );
  const isSplit = $derived(invite !== null && invite.plan.split.length > 0);
  app.frame.preview(() => seats);
  $effect(() => {
    app.frame.invited = seats === null ? null : { seats, isSplit };
  });
  /** The node refuses a seat for an existing validator until it can look that validator up. */
  const waitsForBeacon = $derived(isNew && isSplit && !app.node.stale && !followsChain(app.node.view));

  // A text that looks like an invitation is read at once. That creates nothing and sends nothing to the others.
  // After a click on a link, this page is ready before the node.
  let lastLink = "";
  $effect(() => {
    const wanted = text.trim();
    if (!mayInvite(wanted) || !app.node.connected) return;
    untrack(() => {
      if (wanted === lastLink && preview.error === null) return;
      lastLink = wanted;
      void preview.ask({ link: wanted, file: null });
    });
  });

  let lastFile = "";
  $effect(() => {
    const path = file.trim();
    if (path === "" || !app.node.connected) return;
    untrack(() => {
      // A file that could not be read is read again, unless there is a link instead.
      const shouldRetry = !hasText && preview.error !== null;
      if (path === lastFile && !shouldRetry) return;
      lastFile = path;
      void readFile(path);
    });
  });

  async function readFile(path: string): Promise<void> {
    await preview.ask({ link: "", file: path });
    if (preview.answer.kind === "done") text = preview.answer.reply.link;
  }

  async function takeSeat(): Promise<void> {
    await own.keepName();

    const taken = { link: invite?.link ?? text.trim(), seat: own.seat };
    const joining =
      terms === undefined
        ? model.act("take_seat", { ...taken, ...(wallet !== null && { wallet }) })
        : committee.act({ action: "join", ...taken });
    if (!(await joining)) return;

    if (invite !== null && !isChange(invite)) app.ownComputers.seats.markTaken(invite.plan, invite.seat);
    own.forget();
    app.invitation = "";
    app.frame.invited = null;
    app.place.forgetInvitation();
    app.router.go(isNew ? screenAfter("plan", app) : { name: "forming" });
  }
</script>

{#if model.unfinished !== null}
  <Head {title} />
  <Busy name={model.unfinished.plan.name} />
{:else if invite !== null && asksPlace}
  <InvitationPlace {title} link={invite.link} />
{:else}
  {#if !isNew}
    <Head {title} sentence={changedCluster === null ? t("requirements.all") : t("changeKeys.more")} />
  {/if}
  <div class={["stack", { question: invite === null }]}>
    {#if invite !== null}
      {@render invitation(invite)}
    {/if}
    {#if request === undefined}
      <InvitationInput hasInvite={invite !== null} error={readError} bind:text bind:file />
    {:else}
      <ErrorCard error={readError} />
    {/if}
  </div>
{/if}

{#snippet invitation(invite: InviteReply)}
  {const { plan, obstacle } = $derived(invite)}
  {const riskFacts = $derived(
    terms === undefined
      ? { ...riskFactsOf(plan, app.ownComputers.count), sharedRisk: shared?.risk, isChange: !isNew }
      : committeeRiskFacts(terms),
  )}
  {#if isNew}
    <Moment compact {title}><PlaceNote /></Moment>
  {/if}
  {#if leaving.length > 0}
    <p class="lead">{count("keyChange.leaving", leaving.length, { names: names(leavingNames) })}</p>
  {/if}
  {#if isChange(invite) && isNew}
    <p><strong>{t("keyChange.invited")}</strong></p>
  {/if}

  <PlanWarnings {plan} />
  {#if shared === undefined}
    <Controller onlyWarning address={plan.withdrawal_address} network={plan.network} />
  {/if}

  {#if obstacle !== null}
    <p role="alert"><strong>{t("join.obstacle", { obstacle })}</strong></p>
  {:else}
    {#if isNew}<Requirements network={plan.network} {isSplit} />{/if}
    <div id={risksId} class="stack gap-2">
      {#if isNew}{@render newcomerFacts(invite)}{/if}
      <RiskList compact facts={riskFacts} />
    </div>
    {#if waitsForBeacon}
      <div class="sticks">
        <Button
          kind="first"
          onclick={() => {
            app.router.go({ name: "setup", step: "clients" });
          }}
        >
          {t("requirements.setUp")}
        </Button>
      </div>
    {:else}
      {@render seatForm()}
    {/if}
  {/if}

  <InvitationDetails {invite} announcement={isNew && terms === undefined ? own.announcement : ""} />
  {#if obstacle === null}<ClaimInvitation {invite} />{/if}
{/snippet}

{#snippet newcomerFacts(invite: InviteReply)}
  {#if shared === undefined}
    <Bargain {invite} isOwn={app.ownComputers.count > 1} />
  {:else}
    <InvitedStake {invite} {shared} {wallet} />
  {/if}
{/snippet}

{#snippet seatForm()}
  <ConfirmForm
    quiet
    describedby={isNew ? risksId : undefined}
    statement={app.ownComputers.t(request === undefined ? "join.statement" : "join.talked", { organizer })}
    missing={own.missing ?? (needsWallet ? t("shared.form.needsAddress") : null)}
    next={app.ownComputers.t(isNew ? "join.next" : "changeKeys.words", { organizer })}
    busy={model.busy || committee.busy || own.busy}
    error={terms === undefined ? model.error : committee.error}
    act={isNew ? t("join.take") : t("join.takePart")}
    onact={() => void takeSeat()}
  >
    {#snippet notice()}
      {#if isNew}<IpNotice before="seat" ssv={terms !== undefined} />{/if}
    {/snippet}
    {#if shared === undefined}
      <OwnSeat {own} />
    {:else}
      <OwnSeat {own}>
        <TextField
          mono
          required
          label={t("shared.ownWallet")}
          hint={t("shared.ownWalletHint")}
          bind:value={walletText}
        />
      </OwnSeat>
    {/if}
  </ConfirmForm>
{/snippet}
