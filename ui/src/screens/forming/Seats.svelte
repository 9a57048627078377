<script lang="ts">
  import type { ClusterView, Forming, FormingSeat } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import ShowFile from "../../components/ShowFile.svelte";
  import Tag from "../../components/Tag.svelte";
  import { t } from "../../lib/messages";
  import type { FormingModel } from "../../model/forming.svelte";
  import { changeIn } from "../../model/key-shares";
  import AssignSeat from "./AssignSeat.svelte";
  import CharonMessage from "./CharonMessage.svelte";
  import Invite from "./Invite.svelte";
  import { checkWord, isOrganizer, nameIn, numberOf, reachOf, seatName, seatState } from "./words";

  /** Seats with their operators and progress. The organizer assigns the free seats here. `changed`: cluster of a change. */
  let {
    forming,
    model,
    changed = null,
    forCharon = [],
  }: {
    forming: Forming;
    model: FormingModel;
    changed?: ClusterView | null;
    /** Seats that the plan has for operators who run Charon. */
    forCharon?: readonly number[];
  } = $props();
  const change = $derived(changeIn(forming));
  const mayFree = $derived(isOrganizer(forming) && forming.stage !== "ceremony");
  // The request contains the invitation, which needs a way to this node.
  const isUnsent = $derived(isOrganizer(forming) && ["none", "checking"].includes(reachOf(forming)?.way ?? ""));
  const asked = $derived(isUnsent ? t("seats.notAsked") : t("seats.asked"));
  const nextFree = $derived(forming.seats.find((seat) => seat.link !== null && !stays(seat)));
  let inviting = $state<number | null>(null);
  let naming = $state<number | null>(null);
  let freeing = $state<number | null>(null);
  // The invitation closes when an operator takes the seat.
  const invited = $derived(forming.seats.find((seat) => seat.number === inviting));
  const leaver = $derived(mayFree ? forming.seats.find((seat) => seat.number === freeing && seat.taken) : undefined);

  /** Whether a seat belongs to an operator who stays in a changed cluster. */
  function stays(seat: FormingSeat): boolean {
    const number = numberOf(seat);
    return (
      typeof seat.operator === "number" &&
      change?.leaving.includes(number) === false &&
      number <= (changed?.seats.length ?? Infinity)
    );
  }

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
  function free(seat: number): void {
    inviting = freeing = null;
    void model.act("reopen_seat", { seat });
  }
</script>

<Card quiet={forming.stage !== "inviting" || isUnsent} title={t("seats.title")}>
  <ul class="stack">
    {#each forming.seats.toSorted((one, other) => numberOf(one) - numberOf(other)) as seat (seat.number)}
      {@const name =
        seat.taken || change === null
          ? seatName(seat, forming.me)
          : stays(seat)
            ? nameIn(changed, numberOf(seat))
            : t("seats.newcomer")}
      {@const state = seatState(seat, forming.stage, seat.number === forming.me)}
      <li class="stack gap-2">
        <div class="row">
          <span class="number" aria-hidden="true">{numberOf(seat)}</span>
          <h3>{name}</h3>
          <Tag tone={state.tone}>{!seat.taken && stays(seat) ? asked : state.word}</Tag>
          <!-- Nodes of earlier versions do not report it. -->
          {#if typeof seat.rtt_ms === "number"}<span class="small muted">
              {t("seats.latency", { ms: seat.rtt_ms })}
            </span>{/if}
          <span class="end">
            {#if seat.link !== null && stays(seat)}
              <Button
                kind="quiet"
                small
                label="{t('invite.instead')}: {name}"
                onclick={() => {
                  invite(seat.number);
                }}
              >
                {t("invite.instead")}
              </Button>
            {:else if seat.link !== null && change === null && forCharon.includes(seat.number)}
              <Button
                kind="quiet"
                small
                onclick={() => {
                  invite(seat.number);
                }}
              >
                {t("invite.instead")}
              </Button>
              <Button kind={seat === nextFree ? "first" : "plain"} small onclick={() => (naming = seat.number)}>
                {t("invite.professional")}
              </Button>
            {:else if seat.link !== null}
              <Button
                kind={seat === nextFree ? "first" : "plain"}
                small
                label={t("invite.openOf", { seat: numberOf(seat) })}
                onclick={() => {
                  invite(seat.number);
                }}
              >
                {t("invite.open")}
              </Button>
            {:else if mayFree && seat.number > 1 && seat.taken}
              <Button
                kind="quiet"
                small
                label={t("seats.freeOf", { name })}
                onclick={() => {
                  freeing = seat.number;
                }}
              >
                {t("seats.free")}
              </Button>
            {/if}
          </span>
        </div>
        {#if seat.named && forming.record === null}<p class="small muted">
            {t("seats.assigned")}
            <ShowFile folder path={forming.folder} />
          </p>{/if}
        {#if seat.named && seat.charon_message !== undefined}<CharonMessage message={seat.charon_message} />{/if}
        {#each checksOf(seat) as { kind, detail } (kind)}<p class="small">
            <strong>✗ {checkWord(kind)}:</strong>
            {detail}
          </p>{/each}
      </li>
    {/each}
  </ul>
</Card>
{#if invited !== undefined && invited.link !== null}
  <Invite
    seat={invited}
    link={invited.link}
    cluster={forming.plan.name}
    stays={stays(invited)}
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
    {model}
    onclose={() => {
      naming = null;
    }}
  />
{/if}
{#if leaver !== undefined}
  {@const { number } = leaver}
  {@const name = seatName(leaver, forming.me)}
  <Dialog
    title={t("seats.freeAsk", { name })}
    onclose={() => {
      freeing = null;
    }}
  >
    <div class="stack gap-4">
      <p>{t("seats.freeText", { name })}</p>
      <div class="buttons">
        <Button
          kind="danger"
          disabled={model.busy}
          onclick={() => {
            free(number);
          }}
        >
          {t("seats.free")}
        </Button>
        <Button
          onclick={() => {
            freeing = null;
          }}
        >
          {t("leave.stay")}
        </Button>
      </div>
    </div>
  </Dialog>
{/if}

<style>
  .end {
    margin-inline-start: auto;
  }
  .number {
    display: grid;
    place-items: center;
    width: 1.75rem;
    height: 1.75rem;
    border: 1px solid var(--border-strong);
    border-radius: 50%;
    font-weight: 600;
  }
  h3,
  p {
    overflow-wrap: anywhere;
  }
  strong {
    color: var(--bad);
  }
</style>
