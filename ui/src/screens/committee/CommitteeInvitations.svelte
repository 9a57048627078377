<script lang="ts">
  import type { Committee } from "$api";

  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import InvitationLink from "../forming/InvitationLink.svelte";
  import OpenSeats from "../forming/OpenSeats.svelte";
  import Reach from "../forming/Reach.svelte";

  /**
   * Lists the seats of an SSV committee that are still open for friends, and shows a seat's invitation link in a
   * dialog. It also shows whether friends can reach this node. If `leads` is set, it has the screen's primary button.
   */
  let { committee, leads }: { committee: Committee; leads: boolean } = $props();

  const { committee: model, backend } = useApp();

  /** The number of the seat whose invitation dialog is open. */
  let dialogSeatNumber = $state<number | null>(null);

  const { seats, reach } = $derived(committee);

  // Only free seats have an invitation link.
  const firstFreeSeat = $derived(seats.find(({ link }) => link !== null));
  const dialogSeat = $derived(seats.find(({ number }) => number === dialogSeatNumber));
  const openSeats = $derived(
    seats.filter(({ link }) => link !== null).map(({ number }) => ({ number, title: t("seatPlan.seat", { number }) })),
  );
  const awaitsFriends = $derived(committee.can_change && seats.some(({ kind, ready }) => kind === "friend" && !ready));
</script>

{#if reach !== null && awaitsFriends}
  <Reach
    {reach}
    invites
    leads={leads && firstFreeSeat === undefined}
    busy={model.busy}
    onchoose={(choice) => void model.act({ action: "refresh" }, () => backend.call("set_reach", choice))}
  />
{/if}
<OpenSeats seats={openSeats}>
  {#snippet actions(number)}
    <Button
      kind={leads && number === firstFreeSeat?.number ? "first" : "plain"}
      label={t("invite.openOf", { seat: number })}
      onclick={() => (dialogSeatNumber = number)}
    >
      {t("invite.open")}
    </Button>
  {/snippet}
</OpenSeats>

{#if dialogSeat !== undefined && dialogSeat.link !== null}
  {const seat = $derived(dialogSeat.number)}
  {const link = $derived(dialogSeat.link)}
  <Dialog title={t("invite.title", { seat })} onclose={() => (dialogSeatNumber = null)}>
    <div class="stack">
      <p>{t("committee.linkText")}</p>
      <InvitationLink
        {seat}
        {link}
        message={t("committee.message", { link })}
        onclose={() => (dialogSeatNumber = null)}
      />
      <ErrorCard error={model.error} />
      <Disclosure title={t("invite.more")}>
        <code class="box">{t("committee.message", { link })}</code>
        <p>{t("invite.renewText")}</p>
        <div>
          <Button disabled={model.busy} onclick={() => void model.act({ action: "reopen", seat })}>
            {t("seats.renew")}
          </Button>
        </div>
      </Disclosure>
    </div>
  </Dialog>
{/if}
