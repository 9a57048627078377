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

  /** Invitation to a free seat, as a message, a QR code or a file. */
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
    /** Name of the cluster. */
    cluster: string;
    /** Whether it is for an operator who stays in a changed cluster. */
    stays: boolean;
    offersCharon: boolean;
    model: FormingModel;
    /** Gives the seat to a node record instead. */
    onassign: () => void;
    onclose: () => void;
  } = $props();
  const app = useApp();
  const shell = app.backend.app;
  const message = $derived(t(stays ? "seats.changeMessage" : "seats.message", { name: cluster, link }));
  const number = $derived(numberOf(seat));
  let result = $state("");

  async function save(): Promise<void> {
    const path = (await shell?.choose({ what: "new_file", name: t("seats.fileName", { seat: number }) })) ?? null;
    if (path !== null && (await model.act("save_invite", { seat: seat.number, path })))
      result = t("seats.saved", { path });
  }
</script>

<Dialog title={t("invite.title", { seat: number })} {onclose}>
  <div class="stack">
    <p>{t("seats.linkText", { left: howLong(Math.max(0, (seat.expires_ms ?? 0) - app.clock.now())) })}</p>
    <InvitationLink seat={number} {link} page={seat.page_link} code={seat.code} {message} bind:result {onclose}>
      {#if shell !== null}<Button onclick={() => void save()}>{t("seats.save")}</Button>{/if}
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
