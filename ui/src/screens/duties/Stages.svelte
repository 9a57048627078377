<script lang="ts">
  import CircleCheck from "@lucide/svelte/icons/circle-check";
  import CircleDashed from "@lucide/svelte/icons/circle-dashed";
  import CircleX from "@lucide/svelte/icons/circle-x";
  import Ellipsis from "@lucide/svelte/icons/circle-ellipsis";
  import type { DutyRecord } from "$api";

  import { span } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { steps, type Step } from "../../model/trace";
  import { stageWord } from "../../model/words";

  /**
   * Lists the stages of a duty, from fetching its data to submitting it, and shows when each was passed or that it
   * failed.
   */
  let { duty }: { duty: DutyRecord } = $props();

  const dutySteps = $derived(steps(duty));

  function describeStep(step: Step): string {
    return step.kind === "passed" && step.atMs !== null
      ? t("step.at", { span: span(step.atMs) })
      : t(`step.${step.kind}`);
  }
</script>

<ol>
  {#each dutySteps as step (step.stage)}
    <li class={step.kind}>
      {#if step.kind === "passed"}
        <CircleCheck size={20} aria-hidden="true" />
      {:else if step.kind === "failed"}
        <CircleX size={20} aria-hidden="true" />
      {:else if step.kind === "pending"}
        <Ellipsis size={20} aria-hidden="true" />
      {:else}
        <CircleDashed size={20} aria-hidden="true" />
      {/if}
      <span>{stageWord(step.stage)}</span>
      <span class={["at", { number: step.kind === "passed" && step.atMs !== null }]}>{describeStep(step)}</span>
    </li>
  {/each}
</ol>

<style>
  li {
    position: relative;
    display: grid;
    grid-template-columns: auto 1fr auto;
    align-items: center;
    gap: var(--space-3);
    min-height: 2.25rem;
  }
  li + li::before {
    content: "";
    position: absolute;
    left: 9px;
    top: -8px;
    height: 14px;
    border-inline-start: 2px solid var(--border);
  }
  .at {
    color: var(--text-muted);
  }
  .passed > :global(svg) {
    color: var(--ok);
  }
  .failed > :global(svg),
  .failed .at {
    color: var(--bad);
  }
  .failed {
    font-weight: 600;
  }
  .pending > :global(svg),
  .unreached > :global(svg) {
    color: var(--ash);
  }
  .unreached {
    color: var(--text-muted);
  }
</style>
