<script lang="ts">
  import { WORKING_WAYS, type ClusterView, type Forming, type FormingSeat } from "$api";

  import Button from "../../components/Button.svelte";
  import ShowFile from "../../components/ShowFile.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { FormingModel } from "../../model/forming.svelte";
  import AssignSeat from "./AssignSeat.svelte";
  import CharonMessage from "./CharonMessage.svelte";
  import Invite from "./Invite.svelte";
  import OpenSeats from "./OpenSeats.svelte";
  import OwnComputer from "./OwnComputer.svelte";
  import { checkWord, isOrganizer, numberOf, seatName, seatTitle, stays } from "./words";

  /**
   * Lists the seats that need attention while a cluster is being set up: free seats with their invitations, operators
   * who need to be sent the cluster definition, and operators whose computers have failed a check.
   *
   * A seat is `named` if the organizer assigned it by node record (ENR) instead of by link, as for a Charon node.
   */
  let {
    forming,
    model,
    changed = null,
    forCharon = [],
    offersCharon = false,
  }: {
    forming: Forming;
    model: FormingModel;
    /** The existing cluster, if this setup changes one. */
    changed?: ClusterView | null;
    /** The numbers of the seats that are reserved for operators who run Charon. */
    forCharon?: readonly number[];
    /** Whether Charon nodes can take a seat on this network. */
    offersCharon?: boolean;
  } = $props();

  const { backend, ownComputers, practice } = useApp();
  /** The desktop app, which builds a seat's command. A practice run invites its simulated operators instead. */
  const desktop = practice === null ? backend.app : null;
  const ownSeats = $derived(desktop === null ? [] : ownComputers.inForming(forming));

  // Operators who stay in a changed cluster get a request in their app instead of a link. That request contains the
  // invitation, so it can't be sent until this node is reachable.
  const isRequestUnsent = $derived.by(() => {
    const way = forming.reach.way;
    return isOrganizer(forming) && way !== undefined && !WORKING_WAYS.includes(way);
  });
  const requestStatus = $derived(isRequestUnsent ? t("seats.notAsked") : t("seats.asked"));
  const isStaying = (seat: FormingSeat): boolean => stays(seat, forming, changed);
  const firstFreeSeat = $derived(forming.seats.find((seat) => seat.link !== null && !isStaying(seat)));
  const openSeats = $derived(
    forming.seats
      .filter((seat) => !seat.taken && (seat.link !== null || isStaying(seat)))
      .toSorted((one, other) => numberOf(one) - numberOf(other))
      .map((seat) => ({
        number: seat.number,
        title: seatTitle(seat, forming, changed),
        note: isStaying(seat) ? requestStatus : ownSeats.includes(seat.number) ? t("ownSeat.note") : undefined,
      })),
  );

  /** The number of the seat whose invitation dialog is open. */
  let dialogSeatNumber = $state<number | null>(null);

  /** The number of the seat that's being assigned by node record. */
  let assigningSeat = $state<number | null>(null);

  // A seat loses its link when an operator takes it, which closes the dialog.
  const dialogSeat = $derived(forming.seats.find((seat) => seat.number === dialogSeatNumber));

  /**
   * Returns the failed checks to show for a seat. In the waiting room ("gathering"), that's all of them. While
   * inviting, only the version matters, because a node that's too old can't take a seat.
   */
  function failedChecks({ checks }: FormingSeat): FormingSeat["checks"] {
    return checks.filter(
      ({ good, kind }) =>
        !good && (forming.stage === "gathering" || (forming.stage === "inviting" && kind === "version")),
    );
  }
</script>

<OpenSeats seats={openSeats}>
  {#snippet actions(number)}
    {const seat = $derived(forming.seats.find((one) => one.number === number && one.link !== null))}
    {#if seat !== undefined}
      {const kind = $derived(seat === firstFreeSeat ? "first" : "plain")}
      {const isForCharon = $derived(offersCharon && forming.change === null && forCharon.includes(number))}
      {#if isStaying(seat) || isForCharon}
        <Button
          kind="quiet"
          small
          label="{t('invite.instead')}: {seatTitle(seat, forming, changed)}"
          onclick={() => {
            dialogSeatNumber = number;
          }}
        >
          {t("invite.instead")}
        </Button>
      {:else}
        {const isOwn = $derived(ownSeats.includes(number))}
        <Button
          {kind}
          label={t(isOwn ? "ownSeat.openOf" : "invite.openOf", { seat: numberOf(seat) })}
          onclick={() => {
            dialogSeatNumber = number;
          }}
        >
          {t(isOwn ? "ownSeat.open" : "invite.open")}
        </Button>
      {/if}
      {#if isForCharon}<Button {kind} onclick={() => (assigningSeat = number)}>{t("invite.professional")}</Button>{/if}
    {/if}
  {/snippet}
</OpenSeats>
{#each forming.seats as seat (seat.number)}
  {const needsFile = $derived(seat.named && forming.record === null)}
  {const message = $derived(seat.named ? seat.charon_message : undefined)}
  {#if needsFile || message !== undefined || failedChecks(seat).length > 0}
    <div class="stack gap-2">
      <p><b>{t("seats.of", { number: numberOf(seat), name: seatName(seat, forming.me) })}</b></p>
      {#if needsFile}<p class="small muted">
          {t("seats.assigned")}
          <ShowFile folder path={forming.folder} only="cluster-definition.json" />
        </p>{/if}
      {#if message !== undefined}<CharonMessage {message} />{/if}
      {#each failedChecks(seat) as { kind, detail } (kind)}
        <p class="small"><strong>✗ {checkWord(kind)}:</strong> {detail}</p>
      {/each}
    </div>
  {/if}
{/each}

{#if dialogSeat !== undefined && dialogSeat.link !== null && desktop !== null && ownSeats.includes(dialogSeat.number)}
  <OwnComputer
    {desktop}
    {forming}
    seat={dialogSeat}
    link={dialogSeat.link}
    onclose={() => {
      dialogSeatNumber = null;
    }}
  />
{:else if dialogSeat !== undefined && dialogSeat.link !== null}
  <Invite
    seat={dialogSeat}
    link={dialogSeat.link}
    cluster={forming.plan.name}
    stays={isStaying(dialogSeat)}
    {offersCharon}
    {model}
    onassign={() => {
      assigningSeat = dialogSeatNumber;
      dialogSeatNumber = null;
    }}
    onclose={() => {
      dialogSeatNumber = null;
    }}
  />
{/if}
{#if assigningSeat !== null}
  <AssignSeat
    seat={assigningSeat}
    message={forming.seats.find(({ number }) => number === assigningSeat)?.charon_message}
    {offersCharon}
    {model}
    onclose={() => {
      assigningSeat = null;
    }}
  />
{/if}

<style>
  strong {
    color: var(--bad);
  }
</style>
