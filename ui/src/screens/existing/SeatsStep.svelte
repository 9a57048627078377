<script lang="ts">
  import type { Snippet } from "svelte";

  import Form from "../../components/Form.svelte";
  import { t } from "../../lib/messages";
  import type { Route } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import OwnSeat from "../forming/OwnSeat.svelte";
  import type { PlanInput } from "../forming/plan-input.svelte";
  import Question from "../setup/Question.svelte";
  import SeatChoice from "../setup/SeatChoice.svelte";
  import NextFooter from "./NextFooter.svelte";

  /**
   * Asks who takes each seat, and for the name of this one. It takes the place of the first page of the plan's form,
   * which is `children`, so that form's Back button leads here.
   */
  let { input, back, children }: { input: PlanInput; back: Route; children: Snippet } = $props();
  const { router, newCluster } = useApp();
  const { draft, own } = $derived(input);

  // A saved draft may have been further along, but for another validator or method.
  // svelte-ignore state_referenced_locally
  draft.reached = "you";

  async function next(): Promise<void> {
    await own.keepName();
    draft.reached = "cluster";
  }
</script>

{#if draft.reached === "you" && newCluster.unfinished === null}
  <Question title={t("start.ask.who")}>
    <Form>
      <SeatChoice ownOrFriends bind:size={draft.size} />
      <OwnSeat {own} />
      <p class="small muted">{own.announcement}</p>
      <NextFooter
        busy={own.busy}
        missing={own.missing}
        onnext={() => void next()}
        onback={() => {
          router.go(back);
        }}
      />
    </Form>
  </Question>
{:else}
  {@render children()}
{/if}
