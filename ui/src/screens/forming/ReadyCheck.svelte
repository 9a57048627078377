<script lang="ts">
  import type { Forming } from "$api";
  import { onMount } from "svelte";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { FormingModel } from "../../model/forming.svelte";
  import OldHistory from "../existing/OldHistory.svelte";
  import { OldClient } from "../old-client/old-client.svelte";
  import PutBack from "../old-client/PutBack.svelte";
  import RemoveKeys from "../old-client/RemoveKeys.svelte";
  import FixOwnCheck from "./FixOwnCheck.svelte";
  import { failedHere, seatName } from "./words";

  /**
   * The waiting room before the key ceremony. Each invited operator says that they're ready, and then the organizer,
   * who has seat 1, starts the ceremony.
   *
   * If the plan splits existing keys, the organizer first removes them from their old validator client. Unless that
   * client has returned its signing history (slashing protection database), they then choose it.
   */
  let { forming, model }: { forming: Forming; model: FormingModel } = $props();

  const { backend, ownComputers } = useApp();

  const id = $props.id();
  const ownSeat = $derived(forming.seats.find((seat) => seat.number === forming.me));
  const ready = $derived(ownSeat?.ready ?? false);
  const isRetry = $derived(forming.trouble !== null && forming.connected);
  const awaitedSeats = $derived(
    forming.seats.filter(({ number, named, ready, here }) => {
      // An operator who was added by node record only connects for the ceremony itself.
      if (named) return false;

      // The organizer becomes ready by starting the ceremony.
      const countsAsReady = ready || number === 1;
      const isConnected = here || number === forming.me;
      return !(countsAsReady && isConnected);
    }),
  );
  const failedChecks = $derived(
    forming.seats.flatMap((seat) => seat.checks.filter((check) => !check.good).map((check) => ({ seat, check }))),
  );
  const awaitedNames = $derived(awaitedSeats.map((seat) => seatName(seat, forming.me)).join(", "));

  const splitsOwnKeys = $derived(forming.me === 1 && forming.plan.split.length > 0);

  const client = new OldClient(backend, () => forming.plan.split);
  let showsRemoval = $state(false);
  const areKeysRemoved = $derived(client.isRemoved);

  // Only ask for the history once the keys are removed, because an earlier export would lack the last attestations.
  const asksForHistory = $derived(areKeysRemoved && client.view?.history === null);
  const foundHistory = $derived(forming.old_history?.found ?? null);
  let enteredPath = $state<string | null>(null);
  let skipsHistory = $state(false);

  /**
   * The path of the history. It defaults to the database that the node found, if Hearth can read it without an export.
   */
  const historyPath = $derived(enteredPath ?? (foundHistory?.export === null ? foundHistory.path : ""));
  const lacksHistory = $derived(asksForHistory && !skipsHistory && historyPath.trim() === "");

  const statusText = $derived.by(() => {
    const failure = failedChecks[0];
    if (failure !== undefined) {
      return t("readyCheck.broken", { name: seatName(failure.seat, forming.me), detail: failure.check.detail });
    }
    if (awaitedSeats.length > 0) return t("readyCheck.awaited", { names: awaitedNames });
    if (lacksHistory) return t("split.needsHistory");
    return forming.me === 1 ? ownComputers.t("readyCheck.allReady") : ownComputers.t("readyCheck.organizerBegins");
  });

  const mayBegin = $derived(
    awaitedSeats.length === 0 && failedChecks.length === 0 && !forming.needs_keystores && !lacksHistory,
  );

  onMount(() => {
    if (splitsOwnKeys) void client.check();
  });

  /** Marks this operator as ready if they aren't yet, and returns whether they now are. */
  async function ensureReady(): Promise<boolean> {
    return ready || model.act("set_ready", { ready: true });
  }

  async function openRemoval(): Promise<void> {
    if (await ensureReady()) showsRemoval = true;
  }

  async function startCeremony(): Promise<void> {
    if (!(await ensureReady())) return;
    const historyChoice = !asksForHistory
      ? {}
      : skipsHistory
        ? { without_history: true }
        : { history: historyPath.trim() };
    await model.act("begin_ceremony", historyChoice);
    // The node looks for the keys once more, and refuses if they're back.
    if (model.error !== null && splitsOwnKeys) await client.check();
  }
</script>

<Card>
  <div class="stack">
    {#if areKeysRemoved}
      <p>{t("oldClient.keepRunning")}</p>
      <p>{t("split.neverAgain")}</p>
    {:else}
      <p>{splitsOwnKeys ? t("split.keepRunning") : t("readyCheck.text")}</p>
    {/if}
    <p {id} role="status"><strong>{statusText}</strong></p>
    {#each failedHere(forming) as kind (kind)}
      {#if kind !== "reach"}<FixOwnCheck {kind} folder={forming.folder} />{/if}
    {/each}
    {#if asksForHistory}<OldHistory
        found={foundHistory}
        bind:path={() => historyPath, (path) => (enteredPath = path)}
        bind:without={skipsHistory}
      />{/if}
    <div class="buttons">
      {#if forming.me !== 1}
        <Button
          kind={ready ? "plain" : "first"}
          disabled={model.busy}
          onclick={() => void model.act("set_ready", { ready: !ready })}
        >
          {ready ? t("readyCheck.notReady") : isRetry ? ownComputers.t("readyCheck.tryAgain") : t("readyCheck.ready")}
        </Button>
      {:else if splitsOwnKeys && !areKeysRemoved}
        <Button kind="first" disabled={model.busy || !mayBegin} describedby={id} onclick={() => void openRemoval()}>
          {t("split.remove.open")}
        </Button>
      {:else}
        <Button kind="first" disabled={model.busy || !mayBegin} describedby={id} onclick={() => void startCeremony()}>
          {t("readyCheck.begin")}
        </Button>
      {/if}
    </div>
    {#if !showsRemoval}
      <PutBack {client} />
      <ErrorCard error={client.error} />
    {/if}
  </div>
</Card>
{#if showsRemoval}
  <RemoveKeys {client} indexed={forming.keys_to_remove?.validators} onclose={() => (showsRemoval = false)} />
{/if}

<style>
  p {
    max-width: 46rem;
  }
</style>
