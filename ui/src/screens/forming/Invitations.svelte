<script lang="ts">
  import type { ClusterView, Forming, FormingSeat } from "$api";

  import Button from "../../components/Button.svelte";
  import ShowFile from "../../components/ShowFile.svelte";
  import { t } from "../../lib/messages";
  import type { FormingModel } from "../../model/forming.svelte";
  import { changeIn } from "../../model/key-shares";
  import AssignSeat from "./AssignSeat.svelte";
  import CharonMessage from "./CharonMessage.svelte";
  import Invite from "./Invite.svelte";
  import OpenSeats from "./OpenSeats.svelte";
  import { checkWord, isOrganizer, numberOf, reachOf, seatName, seatTitle, stays } from "./words";

  /** Seats that need an action: an invitation, a file for Charon, or a repair. `changed`: cluster of a change. */
  let {
    forming,
    model,
    changed = null,
    forCharon = [],
    offersCharon = false,
  }: {
    forming: Forming;
    model: FormingModel;
    changed?: ClusterView | null;
    /** Seats that the plan has for operators who run Charon. */
    forCharon?: readonly number[];
    offersCharon?: boolean;
  } = $props();
  // The request contains the invitation, which needs a way to this node.
  const isUnsent = $derived(isOrganizer(forming) && ["none", "checking"].includes(reachOf(forming)?.way ?? ""));
  const asked = $derived(isUnsent ? t("seats.notAsked") : t("seats.asked"));
  const isStaying = (seat: FormingSeat): boolean => stays(seat, forming, changed);
  const nextFree = $derived(forming.seats.find((seat) => seat.link !== null && !isStaying(seat)));
  const open = $derived(
    forming.seats
      .filter((seat) => !seat.taken && (seat.link !== null || isStaying(seat)))
      .toSorted((one, other) => numberOf(one) - numberOf(other))
      .map((seat) => ({
        number: seat.number,
        title: seatTitle(seat, forming, changed),
        note: isStaying(seat) ? asked : undefined,
      })),
  );
  let inviting = $state<number | null>(null);
  let naming = $state<number | null>(null);
  // The invitation closes when an operator takes the seat.
  const invited = $derived(forming.seats.find((seat) => seat.number === inviting));

  /** Failed checks. Before the waiting room only the version matters, because older ones do not support the words. */
  function checksOf({ checks }: FormingSeat): FormingSeat["checks"] {
    return checks.filter(
      ({ good, kind }) =>
        !good && (forming.stage === "gathering" || (forming.stage === "inviting" && kind === "version")),
    );
  }

  /** Opens the invitation to a seat, or closes it. */
  function invite(seat: number | null): void {
    inviting = seat;
    void model.show(seat);
  }
</script>

<OpenSeats seats={open}>
  {#snippet actions(number)}
    {@const seat = forming.seats.find((one) => one.number === number && one.link !== null)}
    {#if seat !== undefined}
      {@const kind = seat === nextFree ? "first" : "plain"}
      {@const isForCharon = offersCharon && changeIn(forming) === null && forCharon.includes(number)}
      {#if isStaying(seat) || isForCharon}
        <Button
          kind="quiet"
          small
          label="{t('invite.instead')}: {seatTitle(seat, forming, changed)}"
          onclick={() => {
            invite(number);
          }}
        >
          {t("invite.instead")}
        </Button>
      {:else}
        <Button
          {kind}
          label={t("invite.openOf", { seat: numberOf(seat) })}
          onclick={() => {
            invite(number);
          }}
        >
          {t("invite.open")}
        </Button>
      {/if}
      {#if isForCharon}<Button {kind} onclick={() => (naming = number)}>{t("invite.professional")}</Button>{/if}
    {/if}
  {/snippet}
</OpenSeats>
{#each forming.seats as seat (seat.number)}
  {@const needsFile = seat.named && forming.record === null}
  {@const message = seat.named ? seat.charon_message : undefined}
  {#if needsFile || message !== undefined || checksOf(seat).length > 0}
    <div class="stack gap-2">
      <p><b>{t("seats.of", { number: numberOf(seat), name: seatName(seat, forming.me) })}</b></p>
      {#if needsFile}<p class="small muted">
          {t("seats.assigned")}
          <ShowFile folder path={forming.folder} only="cluster-definition.json" />
        </p>{/if}
      {#if message !== undefined}<CharonMessage {message} />{/if}
      {#each checksOf(seat) as { kind, detail } (kind)}
        <p class="small"><strong>✗ {checkWord(kind)}:</strong> {detail}</p>
      {/each}
    </div>
  {/if}
{/each}

{#if invited !== undefined && invited.link !== null}
  <Invite
    seat={invited}
    link={invited.link}
    cluster={forming.plan.name}
    stays={isStaying(invited)}
    {offersCharon}
    {model}
    onassign={() => {
      naming = inviting;
      invite(null);
    }}
    onclose={() => {
      invite(null);
    }}
  />
{/if}
{#if naming !== null}
  <AssignSeat
    seat={naming}
    message={forming.seats.find(({ number }) => number === naming)?.charon_message}
    {offersCharon}
    {model}
    onclose={() => {
      naming = null;
    }}
  />
{/if}

<style>
  strong {
    color: var(--bad);
  }
</style>
