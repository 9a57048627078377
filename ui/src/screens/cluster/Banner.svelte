<script lang="ts">
  import CircleCheck from "@lucide/svelte/icons/circle-check";
  import type { Snippet } from "svelte";

  import SeverityIcon from "../../components/SeverityIcon.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import TaskButtons from "./TaskButtons.svelte";

  /** The verdict around a screen: the most urgent task above it, and the next one below. `praise`: follows "All is well". */
  let {
    cluster,
    praise,
    notice,
    fills = false,
    children,
  }: {
    cluster: string | null;
    praise?: string | undefined;
    /** Sentence that no task hides. */
    notice?: string | undefined;
    /** Whether the screen takes the height of the window. */
    fills?: boolean;
    children: Snippet;
  } = $props();
  const app = useApp();
  const { flame, sentence, first, second } = $derived(app.verdict(cluster));
</script>

<div class="stack gap-4" class:fills>
  {#if first !== null || flame === "lit"}
    {@const more = first === null ? (notice ?? praise) : first.more}
    <section class={["row", first?.rank]} aria-label={t("health.verdict")}>
      <div class="says">
        {#if first === null}<CircleCheck size={24} aria-hidden="true" />{:else}<SeverityIcon
            size={24}
            severity={first.rank === "critical" || first.rank === "warning" ? first.rank : "info"}
          />{/if}
        <div>
          <p class="lead">{sentence}</p>
          {#if more !== undefined}<p>{more}</p>{/if}
        </div>
      </div>
      <div class="buttons gap-2"><TaskButtons actions={first?.actions ?? []} leads /></div>
    </section>
  {/if}
  {#if first !== null && notice !== undefined}<p><strong>{notice}</strong></p>{/if}
  {@render children()}
  {#if second !== null}
    <section class="row next" aria-label={t("verdict.next")}>
      <p>{second.text}</p>
      <TaskButtons actions={second.actions.slice(0, 1)} leads={false} />
    </section>
  {/if}
</div>

<style>
  .fills {
    display: flex;
    flex-direction: column;
    min-height: 100%;
  }
  section:not(.next) {
    --tone: var(--ok);
    padding: var(--space-3) var(--space-4);
    border: 1px solid var(--tone);
    border-radius: var(--radius-card);
    background: var(--ok-soft);
  }
  section.wait,
  section.note {
    --tone: var(--info);
    background: var(--info-soft);
  }
  section.warning {
    --tone: var(--warn);
    background: var(--warn-soft);
  }
  section.critical {
    --tone: var(--bad);
    background: var(--bad-soft);
  }
  .says {
    display: flex;
    flex: 1 1 18rem;
    gap: var(--space-3);
    min-width: 0;
    overflow-wrap: anywhere;
  }
  .says > :global(svg) {
    flex: none;
    color: var(--tone);
  }
</style>
