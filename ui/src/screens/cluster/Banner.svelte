<script lang="ts">
  import type { Snippet } from "svelte";

  import StatusBanner from "../../components/StatusBanner.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import TaskButtons from "./TaskButtons.svelte";

  /**
   * Wraps a home screen in its status. A banner above the content shows the most urgent task (something that the user
   * should know or do), or says that all is well. The next task appears in a line below the content.
   */
  let {
    cluster,
    praise,
    notice,
    fills = false,
    children,
  }: {
    /** The cluster's ID, or `null` for the status of the whole node. */
    cluster: string | null;
    /** An extra sentence for the banner when all is well. */
    praise?: string | undefined;
    /** A sentence that's shown even if there are tasks. If all is well, it takes the place of `praise`. */
    notice?: string | undefined;
    /** Whether the content should fill the height of the window. */
    fills?: boolean;
    children: Snippet;
  } = $props();

  const app = useApp();

  // `flame` is the overall health, and "lit" means healthy.
  const { flame, sentence, first: firstTask, second: nextTask } = $derived(app.verdict(cluster));
</script>

<div class={["stack gap-4", { fills, stale: app.node.stale }]}>
  {#if firstTask !== null || flame === "lit"}
    {const more = $derived(firstTask === null ? (notice ?? praise) : firstTask.more)}
    <StatusBanner label={t("health.verdict")} rank={firstTask?.rank ?? null} {sentence} {more}>
      <TaskButtons actions={firstTask?.actions ?? []} leads />
    </StatusBanner>
  {/if}
  {#if firstTask !== null && notice !== undefined}<p><strong>{notice}</strong></p>{/if}
  {@render children()}
  {#if nextTask !== null}
    <section class="row" aria-label={t("verdict.next")}>
      <p>{nextTask.text}</p>
      <TaskButtons actions={nextTask.actions.slice(0, 1)} leads={false} />
    </section>
  {/if}
</div>

<style>
  .fills {
    display: flex;
    flex-direction: column;
    min-height: 100%;
  }
  /* Gray out the last known figures so they don't look current, and leave room for the notice above them. */
  .stale {
    --text: var(--text-muted);
    min-height: 0;
    color: var(--text);
    filter: grayscale(1);
  }
</style>
