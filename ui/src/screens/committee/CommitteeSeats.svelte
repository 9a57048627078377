<script lang="ts">
  import type { Committee } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Tag from "../../components/Tag.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import InvitationLink from "../forming/InvitationLink.svelte";
  import Reach from "../forming/Reach.svelte";
  import { seatTitle } from "./seat-title";

  /** Seats with their states, and the owner's invitations. `leads`: whether they are the main part of the screen. */
  let { committee, leads }: { committee: Committee; leads: boolean } = $props();
  const { committee: model, backend } = useApp();
  let inviting = $state<number | null>(null);
  let freeing = $state<number | null>(null);

  const { seats, reach } = $derived(committee);
  const nextFree = $derived(seats.find(({ link }) => link !== null));
  const invited = $derived(seats.find(({ number }) => number === inviting));
  const leaver = $derived(seats.find(({ number }) => number === freeing));
  const awaitsFriends = $derived(committee.can_change && seats.some(({ kind, ready }) => kind === "friend" && !ready));

  function free(seat: number): void {
    inviting = freeing = null;
    void model.act({ action: "reopen", seat });
  }
</script>

{#if reach !== null && awaitsFriends}
  <Reach
    {reach}
    invites
    leads={leads && nextFree === undefined}
    busy={model.busy}
    onchoose={(choice) => void model.act({ action: "refresh" }, () => backend.call("set_reach", choice))}
  />
{/if}
<Card quiet={!leads || nextFree === undefined} title={t("seats.title")}>
  <ul class="stack">
    {#each seats as seat (seat.number)}
      {@const { number, name } = seat}
      <li class="row">
        <strong>{seatTitle(seat)}</strong>
        {#if seat.state !== ""}<Tag tone={seat.ready ? "ok" : "ash"}>{seat.state}</Tag>{/if}
        <span class="end">
          {#if committee.can_change && seat.kind === "friend" && name !== ""}
            <Button kind="quiet" small label={t("seats.freeOf", { name })} onclick={() => (freeing = number)}>
              {t("seats.free")}
            </Button>
          {/if}
          {#if seat.link !== null}
            <Button
              kind={leads && seat === nextFree ? "first" : "plain"}
              small
              label={t("invite.openOf", { seat: number })}
              onclick={() => (inviting = number)}
            >
              {t("invite.open")}
            </Button>
          {/if}
        </span>
      </li>
    {/each}
  </ul>
</Card>

{#if invited !== undefined && invited.link !== null}
  {@const { number: seat, link, code } = invited}
  <Dialog title={t("invite.title", { seat })} onclose={() => (inviting = null)}>
    <div class="stack">
      <p>{t("committee.linkText")}</p>
      <InvitationLink
        {seat}
        {link}
        {code}
        message={t("committee.message", { link })}
        onclose={() => (inviting = null)}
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
{#if leaver !== undefined}
  {@const { number, name } = leaver}
  <Dialog title={t("seats.freeAsk", { name })} onclose={() => (freeing = null)}>
    <div class="stack gap-4">
      <p>{t("committee.freeText", { name })}</p>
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
        <Button onclick={() => (freeing = null)}>{t("leave.stay")}</Button>
      </div>
    </div>
  </Dialog>
{/if}

<style>
  .end {
    margin-inline-start: auto;
  }
</style>
