<script lang="ts">
  import type { Forming, FormingSeat, UiError } from "$api";
  import { onDestroy } from "svelte";

  import type { AppShell, SeatCommand } from "../../backend/backend";
  import { asUiError } from "../../backend/errors";
  import Button from "../../components/Button.svelte";
  import Dialog from "../../components/Dialog.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import TextField from "../../components/TextField.svelte";
  import { howLong } from "../../lib/format";
  import { textIn } from "../../lib/input";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import IpNotice from "./IpNotice.svelte";

  type Props = {
    desktop: AppShell;
    forming: Forming;
    seat: FormingSeat;
    /** The node's link to the seat. A server may have written it, so only the desktop app's encoding of it is used. */
    link: string;
    onclose: () => void;
  };

  /** A dialog for giving a free seat to one of the user's own computers: with a command, or through a saved server. */
  let { desktop, forming, seat, link, onclose }: Props = $props();

  const app = useApp();
  const { newCluster, nodes, ownComputers } = app;
  const number = $derived(seat.number);
  const seated = $derived(
    forming.seats
      .filter(({ taken }) => taken)
      .map((one) => nodes.on(ownComputers.seats.nodeIn(forming.plan, one.number))),
  );
  /** The user's other nodes that have no seat in this plan, with the empty ones first. */
  const others = $derived(
    nodes.list
      .filter((one) => !one.isShown && (one.isEmpty || !seated.includes(one)))
      .toSorted((one, other) => Number(other.isEmpty) - Number(one.isEmpty)),
  );

  /** A node can't take a seat for an existing validator until it has looked that validator up. */
  const needsBeacon = $derived(forming.plan.split.length > 0);
  const beaconUrl = $derived(textIn(ownComputers.beaconUrl));
  const lacksBeacon = $derived(needsBeacon && beaconUrl === null);
  const statusId = $props.id();

  // Only a URL on the computer itself suits the next seat too. Another could share an API key or a point of failure.
  onDestroy(() => {
    if (!/^http:\/\/(localhost|127\.0\.0\.1):\d+\/?$/.test(beaconUrl ?? "")) ownComputers.beaconUrl = "";
  });

  let built = $state.raw<SeatCommand | null>(null);
  let error = $state.raw<UiError | null>(null);
  /** Feedback from the last button. It's shown inline, because a toast would be hidden behind the dialog. */
  let result = $state("");

  // The seat is a new object after each refresh, so only depend on its values.
  const unparsedLink = $derived(link);
  $effect(() => {
    let isCurrent = true;
    result = "";
    desktop.seatCommand({ link: unparsedLink, seat: number, beacon_node: beaconUrl }).then(
      (reply) => {
        if (isCurrent) [built, error] = [reply, null];
      },
      (thrown: unknown) => {
        if (isCurrent) [built, error] = [null, asUiError(thrown)];
      },
    );
    return () => (isCurrent = false);
  });

  async function copy(part: keyof SeatCommand): Promise<void> {
    if (built !== null) result = await app.copy(built[part], t(`ownSeat.copied.${part}`));
  }

  /** Opens the invitation on one of the user's nodes, or on a new server for `null`. It shows the plan there first. */
  function openOn(node: number | null): void {
    if (built === null) return;
    const route = { name: "join", link: built.link } as const;
    if (node === null) nodes.addServer(route);
    else void nodes.show(node, route);
  }

  function giveToFriend(): void {
    const kept = ownComputers.inForming(forming).filter((one) => one !== number && one !== forming.me);
    ownComputers.seats.mark(forming.plan, kept);
  }
</script>

<Dialog title={t("ownSeat.title", { seat: number })} {onclose}>
  <div class="stack gap-2">
    <h3>{t("ownSeat.server")}</h3>
    <div class="buttons gap-2">
      {#each others as { id, name, isEmpty } (id)}
        <Button
          small
          disabled={built === null}
          onclick={() => {
            openOn(id);
          }}
        >
          {isEmpty ? name : t("ownSeat.maybeUsed", { name })}
        </Button>
      {/each}
      <Button
        small
        disabled={built === null}
        onclick={() => {
          openOn(null);
        }}
      >
        {t("ownSeat.addServer")}
      </Button>
    </div>
    <p class="small muted">{t("ownSeat.serverText")}</p>

    <h3>{t("ownSeat.command")}</h3>
    <p class="small">
      {t("ownSeat.commandText", { left: howLong(Math.max(0, (seat.expires_ms ?? 0) - app.clock.now())) })}
    </p>
    <TextField
      mono
      required={needsBeacon}
      label={t(needsBeacon ? "ownSeat.beaconNode" : "ownSeat.beaconNodeOptional")}
      hint={t("ownSeat.beaconNodeHint")}
      bind:value={ownComputers.beaconUrl}
    />
    <ErrorCard error={error ?? newCluster.error} />
    {#if built !== null && !lacksBeacon}
      <textarea readonly rows="3" aria-label={t("server.command")} value={built.command}></textarea>
    {/if}
    <div class="stack gap-2 sticks">
      <IpNotice before="link" />
      <div class="row">
        <Button
          kind="first"
          disabled={built === null || lacksBeacon}
          describedby={statusId}
          onclick={() => void copy("command")}
        >
          {t("ownSeat.copy")}
        </Button>
        <p id={statusId} class="small" role="status">
          {result === "" && lacksBeacon ? t("ownSeat.needsBeaconNode") : result}
        </p>
      </div>
    </div>

    <Disclosure title={t("ownSeat.more")}>
      <p>{t("ownSeat.appText")}</p>
      <div>
        <Button disabled={built === null} onclick={() => void copy("link")}>{t("seats.copyLink")}</Button>
      </div>
      <p>{t("ownSeat.renewText")}</p>
      <div class="buttons">
        <Button disabled={newCluster.busy} onclick={() => void newCluster.act("reopen_seat", { seat: number })}>
          {t("seats.renew")}
        </Button>
        <Button onclick={giveToFriend}>{t("ownSeat.toFriend")}</Button>
      </div>
    </Disclosure>
  </div>
</Dialog>

<style>
  h3 {
    font-size: var(--size-2);
  }
  textarea {
    padding: var(--space-2) var(--space-3);
    border: 0;
    border-radius: var(--radius-input);
    background: var(--surface-2);
    color: var(--text);
    font-family: var(--font-mono);
    font-size: var(--size-1);
    word-break: break-all;
    resize: vertical;
  }
</style>
