<script lang="ts">
  import type { CommitteeSeat } from "$api";

  import Disclosure from "../../components/Disclosure.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { partWord } from "../../model/diversity";
  import { TYPED_PARTS } from "../ssv/choice";
  import type { Professionals } from "./professionals.svelte";
  import { seatTitle } from "./seat-title";

  /**
   * Optional fields for the clients, provider and country of each home operator in an SSV committee, meaning the user
   * and their friends. Hearth uses them to suggest professional operators and to assess shared risks. A friend's node
   * only reports its clients, so the rest has to be entered here.
   */
  let { plan, seats }: { plan: Professionals; seats: CommitteeSeat[] } = $props();

  const homeOperators = $derived(
    seats.flatMap((seat) =>
      seat.kind === "professional" || seat.operator === null
        ? []
        : [{ title: seatTitle(seat), operator: seat.operator.number }],
    ),
  );
</script>

{#if homeOperators.length > 0}
  <Disclosure title={t("committee.homeParts")}>
    <div class="stack">
      <p>{t("committee.homePartsText")}</p>
      {#each homeOperators as { title, operator } (operator)}
        <div class="stack gap-2" role="group" aria-label={title}>
          <strong>{title}</strong>
          <div class="columns">
            {#each TYPED_PARTS as dependency (dependency)}
              <TextField
                label={partWord(dependency)}
                bind:value={
                  () => plan.part(operator, dependency),
                  (typed) => {
                    plan.setPart(operator, dependency, typed);
                  }
                }
              />
            {/each}
          </div>
        </div>
      {/each}
    </div>
  </Disclosure>
{/if}
