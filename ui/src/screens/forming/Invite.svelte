<script lang="ts">
  import type { FormingSeat } from "$api";

  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { howLong } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { FormingModel } from "../../model/forming.svelte";
  import InvitationLink from "./InvitationLink.svelte";
  import { numberOf } from "./words";

  /** A dialog with the invitation to one free seat, which the organizer can share as a message, a QR code or a file. */
  let {
    seat,
    link,
    cluster,
    stays,
    offersCharon,
    model,
    onassign,
    onclose,
  }: {
    seat: FormingSeat;
    link: string;
    /** The cluster's name. */
    cluster: string;
    /** Whether the invitation is for a current operator who stays in a cluster that's being changed. */
    stays: boolean;
    /** Whether Charon nodes can take a seat on this network. */
    offersCharon: boolean;
    model: FormingModel;
    /** Switches to assigning the seat by node record (ENR) instead. */
    onassign: () => void;
    onclose: () => void;
  } = $props();

  const app = useApp();

  /** The desktop app's native features, such as file dialogs, or `null` in a browser. */
  const desktop = app.backend.app;
  const message = $derived(t(stays ? "seats.changeMessage" : "seats.message", { name: cluster, link }));

  /** The operator number to display. In a changed cluster, it can differ from `seat.number`, which requests use. */
  const number = $derived(numberOf(seat));
  let result = $state("");

  async function saveAsFile(): Promise<void> {
    const path = (await desktop?.choose({ what: "new_file", name: t("seats.fileName", { seat: number }) })) ?? null;
    if (path !== null && (await model.act("save_invite", { seat: seat.number, path })))
      result = t("seats.saved", { path });
  }
</script>

<Dialog title={t("invite.title", { seat: number })} {onclose}>
  <div class="stack">
    <p>{t("seats.linkText", { left: howLong(Math.max(0, (seat.expires_ms ?? 0) - app.clock.now())) })}</p>
    <InvitationLink seat={number} {link} page={seat.page_link} {message} bind:result {onclose}>
      {#if desktop !== null}<Button onclick={() => void saveAsFile()}>{t("seats.save")}</Button>{/if}
    </InvitationLink>
    <ErrorCard error={model.error} />
    <Disclosure title={t("invite.more")}>
      <p class="message">{message}</p>
      <p>{t("invite.renewText")}</p>
      <div>
        <Button disabled={model.busy} onclick={() => void model.act("reopen_seat", { seat: seat.number })}>
          {t("seats.renew")}
        </Button>
      </div>
      {#if model.forming?.plan.shared === undefined}
        <p>{t(offersCharon ? "invite.assignText" : "invite.assignServerText")}</p>
        <div><Button onclick={onassign}>{t(offersCharon ? "seats.assign" : "seats.assignServer")}</Button></div>
      {/if}
    </Disclosure>
  </div>
</Dialog>

<style>
  .message {
    padding: var(--space-3);
    border-radius: var(--radius-input);
    background: var(--surface-2);
    font-size: var(--size-1);
    overflow-wrap: anywhere;
    white-space: pre-wrap;
  }
</style>
