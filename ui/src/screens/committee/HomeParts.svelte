<script lang="ts">
  import type { CommitteeSeat } from "$api";

  import Disclosure from "../../components/Disclosure.svelte";
  import TextField from "../../components/TextField.svelte";
  import { t } from "../../lib/messages";
  import { TYPED_PARTS } from "../ssv/choice";
  import type { Professionals } from "./professionals.svelte";
  import { seatTitle } from "./seat-title";

  /** Clients and places of the homes. A friend's node reports only its clients. */
  let { plan, seats }: { plan: Professionals; seats: CommitteeSeat[] } = $props();
  const homes = $derived(
    seats.flatMap((seat) =>
      seat.kind === "professional" || seat.operator === null
        ? []
        : [{ title: seatTitle(seat), operator: seat.operator.number }],
    ),
  );
</script>

{#if homes.length > 0}
  <Disclosure title={t("committee.homeParts")}>
    <div class="stack">
      <p>{t("committee.homePartsText")}</p>
      {#each homes as { title, operator } (operator)}
        <div class="stack gap-2" role="group" aria-label={title}>
          <strong>{title}</strong>
          <div class="columns">
            {#each TYPED_PARTS as on (on)}
              <TextField
                label={t(`dependency.${on}`)}
                bind:value={
                  () => plan.part(operator, on),
                  (typed) => {
                    plan.setPart(operator, on, typed);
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
