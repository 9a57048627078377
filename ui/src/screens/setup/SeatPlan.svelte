<script lang="ts">
  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { hasGloas } from "../../model/forks";
  import { Query } from "../../model/query.svelte";
  import { needed } from "../forming/plan";
  import { draftPlanFor } from "../forming/plan-drafts";
  import Back from "./Back.svelte";
  import Question from "./Question.svelte";
  import SeatChoice from "./SeatChoice.svelte";
  import { seatsIn } from "./seats";

  /**
   * The setup question that asks who takes each seat in the new cluster: one of the user's computers, a friend, a
   * professional SSV operator, or someone who runs Charon. From that, the node works out the protocol, the cost, and
   * who must be trusted.
   */
  const app = useApp();
  const { node, router, ownComputers } = app;
  const query = new Query(app.backend, "plan_seats");
  const id = $props.id();

  const isPractice = $derived(node.view?.node.practice === true);
  // The next page suggests the same default network.
  const network = $derived(node.view?.network?.name ?? "hoodi");
  /** Charon seats aren't offered in a practice run, or on a network with the Gloas fork. */
  const offersCharon = $derived(!isPractice && !hasGloas(network, node.view));
  const seats = $derived(seatsIn(ownComputers.takers));
  $effect(() => {
    if (node.connected) void query.ask({ seats });
  });

  /** The screens for a cluster with SSV operators only know about friends. */
  const mixesWithSsv = $derived(ownComputers.planned.length > 0 && seats.includes("professional"));
  const ownTrust = $derived.by(() => {
    const { company, count: own } = ownComputers;
    if (company === "friends") return null;
    return t(`seatPlan.${company}Trust`, { own, seats: seats.length, needed: needed(seats.length) });
  });

  const protocol = $derived.by(() => {
    if (mixesWithSsv) return null;
    return query.answer.kind === "done" ? query.answer.reply.protocol : null;
  });

  function goToPlan(): void {
    if (protocol === "ssv") {
      router.go({ name: "committee-plan" });
      return;
    }
    draftPlanFor(app, seats);
    router.go({ name: "plan" });
  }
</script>

<Question title={t("start.ask.who")} sentence={t("seatPlan.text")}>
  <div class="stack gap-2">
    <SeatChoice {offersCharon} />
    {#if !isPractice && ownComputers.planned.length === 0}<p class="small muted">
        {offersCharon
          ? t("seatPlan.professionals")
          : `${t("seatPlan.ssvOperators")} ${t("charon.noSeat", { network })}`}
      </p>{/if}
  </div>
  <div class="stack sticks step-footer">
    <div {id} class="stack gap-2" aria-live="polite">
      {#if mixesWithSsv}
        <p>{t("seatPlan.ownWithSsv")}</p>
      {:else if query.error === null && query.latest !== null}
        {#if ownComputers.company !== "own"}<p>{query.latest.cost}</p>{/if}
        {#if ownTrust !== null}<p>{ownTrust}</p>{/if}
        {#if ownComputers.company !== "own"}<p>{query.latest.trust}</p>{/if}
      {:else if protocol === null}
        <ErrorCard error={query.error} />
      {/if}
    </div>
    <div class="row">
      <Button kind="first" disabled={protocol === null} describedby={id} onclick={goToPlan}>
        {t("seatPlan.next")}
      </Button>
      <Back to={isPractice ? { name: "plan" } : { name: "start", question: "you" }} />
      {#if !isPractice}<a class="small end" href={href({ name: "definition" })}>{t("seatPlan.elsewhere")}</a>{/if}
    </div>
  </div>
</Question>

<style>
  .end {
    margin-inline-start: auto;
  }
</style>
