<script lang="ts">
  import type { Forming as Lobby } from "$api";

  import Button from "../../components/Button.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Head from "../../components/Head.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { readDraft } from "../../model/draft.svelte";
  import { changeIn } from "../../model/key-shares";
  import Keystores from "../existing/Keystores.svelte";
  import ConfirmWords from "./ConfirmWords.svelte";
  import Ceremony from "./Ceremony.svelte";
  import ChangeFacts from "./ChangeFacts.svelte";
  import Define from "./Define.svelte";
  import Formed from "./Formed.svelte";
  import ReadyCheck from "./ReadyCheck.svelte";
  import LeaveDialog from "./LeaveDialog.svelte";
  import PeerAddresses from "./PeerAddresses.svelte";
  import PlanFacts from "./PlanFacts.svelte";
  import Reach from "./Reach.svelte";
  import Seats from "./Seats.svelte";
  import FormingProblem from "./FormingProblem.svelte";
  import { failedHere, isOrganizer, reachOf, stageSentence } from "./words";

  /** Cluster that is being formed, from the first seat to the first backup. */
  const app = useApp();
  const model = app.newCluster.open();
  $effect(() => model.follow());
  const forCharon = readDraft(app, "lobby", { charon: "" }).charon.split(",").map(Number);
  let leaving = $state(false);

  const forming = $derived(model.forming);
  const change = $derived(forming ? changeIn(forming) : null);
  const reach = $derived(forming ? reachOf(forming) : null);
  /** Operators with Charon meet the others only in the key ceremony, through a relay. */
  const needsObol = $derived(
    forming?.stage === "gathering" && reach?.needs_relay === true && forming.seats.some((seat) => seat.named),
  );
  /** The organizer's node cannot connect to this one, and the key ceremony may need that. */
  const isUnreached = $derived(forming?.stage === "gathering" && failedHere(forming).includes("reach"));
  /** A participant knows the seats after the first response of the organizer's node. */
  const knowsSeats = $derived(forming?.seats.some((seat) => seat.taken) ?? false);

  async function leave(): Promise<void> {
    const inCeremony = forming?.stage === "ceremony";
    const done = await model.act("leave_forming", { confirmed: true });
    leaving = false;
    if (done && !inCeremony) app.router.go({ name: "home" });
  }
</script>

{#snippet ways(lobby: Lobby)}
  <Reach
    reach={lobby.reach}
    invites={isOrganizer(lobby)}
    isChange={change !== null}
    leads={lobby.stage === "inviting" && lobby.seats.every(({ link }) => link === null)}
    busy={model.busy}
    onchoose={(choice) => void model.act("set_reach", choice)}
  />
{/snippet}

{#if forming === undefined}
  <Head title={t("forming.title")} />
  {#if model.refreshError === null}<Skeleton rows={4} />{:else}<ErrorCard
      error={model.refreshError}
      onretry={() => {
        void model.refresh();
      }}
    />{/if}
{:else if forming === null}
  <Head title={t("forming.title")} sentence={t("forming.nothing")} />
  <div class="buttons">
    <Button
      kind="first"
      onclick={() => {
        app.router.go({ name: "join", link: null });
      }}
    >
      {t("clusters.join")}
    </Button>
    <Button
      onclick={() => {
        app.router.go({ name: "start", question: "what" });
      }}
    >
      {t("clusters.start")}
    </Button>
  </div>
{:else}
  <Head
    answers
    title={forming.plan.name === "" ? t("forming.title") : forming.plan.name}
    sentence={change !== null && forming.stage === "formed" ? t("keyChange.formed") : stageSentence(forming)}
  />
  <div class="stack gap-4">
    {#if forming.trouble !== null}<FormingProblem {forming} />{/if}
    {#if forming.needs_keystores}<Keystores title={t("split.again")} onopened={() => void model.refresh()} />{/if}
    {#if change !== null}<ChangeFacts {change} {forming} {model} />{/if}
    <ErrorCard error={model.refreshError} />
    {#if model.error !== null}
      <div
        {@attach (card) => {
          card.scrollIntoView({ block: "nearest" });
        }}
      >
        <ErrorCard error={model.error} />
      </div>
    {/if}
    {#if reach !== null && (forming.stage === "inviting" || needsObol)}{@render ways(forming)}{/if}
    {#if forming.stage === "agreeing"}
      <!-- A confirmation belongs to one plan. -->
      {#key forming.definition_hash}<ConfirmWords {forming} {model} />{/key}
    {:else if forming.stage === "defining"}
      <Define {forming} {model} />
    {:else if forming.stage === "gathering" && forming.record !== null}
      <PeerAddresses {forming} {model} />
    {:else if forming.stage === "gathering"}
      <ReadyCheck {forming} {model} />
    {:else if forming.stage === "ceremony"}
      <Ceremony {forming} />
    {:else if forming.stage === "formed" && change === null}
      <Formed {forming} {model} />
    {/if}
    {#if reach !== null && isUnreached && !needsObol}{@render ways(forming)}{/if}
    {#if knowsSeats && forming.stage !== "formed" && forming.stage !== "refused" && forming.stage !== "defining"}
      <Seats {forming} {forCharon} {model} changed={app.node.cluster(change?.cluster ?? "")} />
    {/if}
    {#if forming.stage !== "agreeing" && forming.stage !== "formed" && forming.stage !== "defining"}
      <Disclosure title={t("forming.plan")}><PlanFacts plan={forming.plan} isChange={change !== null} /></Disclosure>
    {/if}
    {#if forming.stage !== "formed"}
      <div>
        <Button
          kind="quiet"
          small
          onclick={() => {
            leaving = true;
          }}
        >
          {forming.stage === "ceremony"
            ? t("forming.stopCeremony")
            : !isOrganizer(forming)
              ? t("forming.leaveSeat")
              : change === null
                ? t("forming.giveUp")
                : t("forming.cancelChange")}
        </Button>
      </div>
    {/if}
  </div>
  {#if leaving}
    <LeaveDialog
      {forming}
      busy={model.busy}
      onclose={() => {
        leaving = false;
      }}
      onleave={() => {
        void leave();
      }}
    />
  {/if}
{/if}
