<script lang="ts" module>
  import { SvelteSet } from "svelte/reactivity";

  /** Steps that the owner has ticked. They stay ticked while the owner looks at another page, such as the log. */
  const ticked = new SvelteSet<string>();
</script>

<script lang="ts">
  import CircleCheck from "@lucide/svelte/icons/circle-check";
  import CircleDashed from "@lucide/svelte/icons/circle-dashed";
  import type { RunbookStep, StepAction, StepPlace } from "$api";

  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import MessageToCopy from "../../components/MessageToCopy.svelte";
  import NodeCommand from "../../components/NodeCommand.svelte";
  import { t } from "../../lib/messages";
  import { dutiesOf, href } from "../../lib/router";
  import { unreachable } from "../../lib/unreachable";
  import { useApp } from "../../model/app.svelte";
  import { forcedExitLink } from "../../model/forced-exit";
  import { Query } from "../../model/query.svelte";

  /**
   * The troubleshooting checklist for an alert. The node checks off the steps that it can verify. The user checks off
   * the rest, whose `done` is `null`. `say` is a step's text, and `then` is a link or tool that helps.
   */
  let {
    alert,
    steps,
    waiting,
    cluster,
  }: {
    /** The alert's unique ID. */
    alert: string;
    steps: readonly RunbookStep[];
    /** A sentence about what it costs to leave the problem unfixed. */
    waiting: string;
    cluster: string | null;
  } = $props();
  const app = useApp();
  const recheck = new Query(app.backend, "checks");

  const stepKey = ({ say }: RunbookStep): string => `${alert} ${say}`;
  const isDone = (step: RunbookStep): boolean => step.done ?? ticked.has(stepKey(step));
  const nextIndex = $derived(steps.findIndex((step) => !isDone(step)));

  function setTicked(step: RunbookStep, done: boolean): void {
    if (done) ticked.add(stepKey(step));
    else ticked.delete(stepKey(step));
  }

  function linkTo(place: StepPlace): { to: string; label: string } {
    switch (place) {
      case "cluster":
        return {
          to: href(cluster === null ? { name: "clusters" } : { name: "cluster", cluster }),
          label: t("alert.openCluster"),
        };
      case "misses":
        return { to: href(dutiesOf(cluster, { misses: true })), label: t("alert.openMisses") };
      case "beacons":
        return { to: href({ name: "settings", tab: "node", part: "beacons" }), label: t("alert.openBeacons") };
      case "log":
        return { to: href({ name: "logs", slot: null }), label: t("runbook.openLog") };
      case "exit":
        return { to: href({ name: "exit", cluster }), label: t("runbook.openExit") };
      case "split":
        return { to: href({ name: "split-key", cluster }), label: t("alert.openSplit") };
      case "force_exit":
        return forcedExitLink(app, cluster);
      default:
        return unreachable(place);
    }
  }
</script>

{#if waiting !== ""}<p class="muted">{waiting}</p>{/if}
<ol>
  {#each steps as step, position (position)}
    {const done = $derived(isDone(step))}
    <li class={{ next: position === nextIndex }} aria-current={position === nextIndex ? "step" : undefined}>
      {#if step.done === null}
        <label>
          <input
            type="checkbox"
            checked={done}
            onchange={(event) => {
              setTicked(step, event.currentTarget.checked);
            }}
          />
          <span>{step.say}</span>
        </label>
      {:else}
        <p>
          {#if done}
            <CircleCheck size={18} color="var(--ok)" aria-label={t("runbook.done")} />
          {:else}
            <CircleDashed size={18} aria-label={t("runbook.open")} />
          {/if}
          <span>{step.say}</span>
        </p>
      {/if}
      {#if !done && step.then !== null}<div class="help">{@render help(step.then)}</div>{/if}
    </li>
  {/each}
</ol>
<ErrorCard error={recheck.error} />

{#snippet help(action: StepAction)}
  {#if action.kind === "open"}
    {const link = $derived(linkTo(action.place))}
    <a href={link.to}>{link.label}</a>
  {:else if action.kind === "run"}
    <NodeCommand command={action.command} />
  {:else if action.kind === "copy"}
    <MessageToCopy text={action.text} />
  {:else}
    <Button small disabled={recheck.busy} onclick={() => void recheck.ask({})}>{t("runbook.measure")}</Button>
  {/if}
{/snippet}

<style>
  ol {
    display: grid;
    gap: var(--space-2);
  }
  li {
    display: grid;
    gap: var(--space-2);
    padding-inline-start: var(--space-3);
    border-inline-start: 3px solid transparent;
  }
  .next {
    border-color: var(--accent);
    font-weight: 600;
  }
  label,
  li > p {
    display: flex;
    align-items: flex-start;
    gap: var(--space-2);
  }
  li > p > :global(svg),
  input {
    flex: none;
    width: 1.125rem;
    height: 1.125rem;
    margin: 0.2rem 0 0;
  }
  .help {
    min-width: 0;
    margin-inline-start: calc(1.125rem + var(--space-2));
    font-weight: 400;
  }
</style>
