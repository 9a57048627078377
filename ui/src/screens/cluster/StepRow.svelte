<script lang="ts">
  import { t } from "../../lib/messages";
  import { CLUSTER_STEPS, clusterStepWord, type ClusterStep } from "../../model/cluster-steps";

  /** Steps from the plan to the first duty in a row, with the current one. */
  let { current, links = {}, upright = false, skipped }: {
    current: ClusterStep;
    /** Pages of the steps. */
    links?: Partial<Record<ClusterStep, string>>;
    /** Whether they are below each other. */
    upright?: boolean;
    /** Earlier step that is not done. */
    skipped?: ClusterStep | undefined;
  } = $props();
  const at = $derived(CLUSTER_STEPS.indexOf(current));
</script>

<ol class:upright aria-label={t("steps.label")}>
  {#each CLUSTER_STEPS as step, index (step)}
    {@const href = links[step]}
    {@const done = index < at && step !== skipped}
    <li class={{ done, now: index === at }} aria-current={index === at ? "step" : undefined}>
      <span class="mark" aria-hidden="true">{done ? "✓" : index + 1}</span>
      {#if href === undefined}{clusterStepWord(step)}{:else}<a {href}>{clusterStepWord(step)}</a>{/if}
      {#if done}<span class="aside">{t("ceremony.done")}</span>{/if}
    </li>
  {/each}
</ol>

<style>
  ol {
    display: flex;
    flex-wrap: wrap;
    gap: var(--space-2) var(--space-4);
    margin-bottom: var(--space-4);
    font-size: var(--size-1);
  }
  .upright {
    display: grid;
    gap: var(--space-3);
    font-size: var(--size-3);
  }
  li {
    display: flex;
    align-items: center;
    gap: var(--space-2);
    color: var(--text-muted);
  }
  .mark {
    display: grid;
    flex: none;
    place-items: center;
    width: 1.5rem;
    height: 1.5rem;
    border: 1px solid var(--border-strong);
    border-radius: 50%;
    font-size: var(--size-1);
    font-weight: 600;
  }
  .done .mark {
    border-color: transparent;
    background: var(--ok-soft);
    color: var(--ok);
  }
  .now {
    color: var(--text);
    font-weight: 600;
  }
  .now .mark {
    border-color: var(--accent);
    background: var(--accent-soft);
    color: var(--text);
  }
</style>
