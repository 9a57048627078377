<script lang="ts">
  import type { SetupStepKind, SetupView } from "$api";

  import { names } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { href, type Route } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { routeOfStep } from "../../model/setup";
  import { wizardStep, wizardSteps, type ListedStep } from "../existing/steps";
  import ClientsProgress from "./ClientsProgress.svelte";
  import { pageOf, pendingInvitation } from "./path";

  /** The checklist of setup steps, up to the validator's first duty. `onlyDue` hides the steps that are done. */
  let {
    setup,
    current = setup.next,
    onlyDue = false,
  }: { setup: SetupView; current?: SetupStepKind | null; onlyDue?: boolean } = $props();
  const app = useApp();
  const { node, newCluster, router } = app;
  /** The current step of the wizard for an existing validator, until its plan has been saved. */
  const inWizard = $derived(router.route.name === "existing" ? wizardStep(router.route) : null);
  const currentKind = $derived(inWizard ?? current);
  const steps = $derived.by((): ListedStep[] => {
    const { route } = router;
    if (route.name === "existing")
      return wizardSteps(setup.steps, { hasValidator: inWizard === "plan", needsDeposit: route.way === "consolidate" });

    const { forming, splitCluster } = newCluster;
    const formed = splitCluster === setup.cluster ? node.cluster(splitCluster ?? "") : null;
    const isSplit = forming
      ? forming.plan.split.length > 0
      : formed !== null || pendingInvitation(app)?.isSplit === true;
    if (!isSplit) return setup.steps;

    const isOrganizer = (forming?.me ?? formed?.seats.find(({ me }) => me)?.number) === 1;
    return isOrganizer
      ? wizardSteps(setup.steps, { hasValidator: true, needsDeposit: false })
      : setup.steps.filter(({ kind }) => kind !== "deposit");
  });
  const shown = $derived(steps.filter(({ state }) => !onlyDue || state !== "done"));
  // Until the node knows the chain's state, it can't tell whether a restored cluster already has its deposit.
  const isChainUnknown = $derived(node.cluster(setup.cluster ?? "")?.stage === "unknown");
  const hasBegun = $derived(node.hasClusters || newCluster.unfinished !== null || setup.committee === true);

  /** The screen that a step links to, if any. A step in the state "later" needs an earlier step first. */
  function linkOf({ kind, state }: ListedStep): Route | null {
    if (!hasBegun || kind === "validator") return null;
    const route = routeOfStep(kind, setup);
    const hasPage = pageOf(kind) !== null && route.name !== "committee";
    const canOpen = hasPage ? state !== "later" || setup.cluster !== null : state !== "done" && state !== "later";
    return canOpen ? route : null;
  }
</script>

<ol class={{ long: setup.committee }} aria-label={t("steps.label")}>
  {#each shown as step, index (step.kind)}
    {const { kind, state, title, waiting_for: awaitedOperators } = $derived(step)}
    {const link = $derived(linkOf(step))}
    <li class={state} aria-current={kind === currentKind ? "step" : undefined}>
      <span class="mark" aria-hidden="true">{state === "done" ? "✓" : index + 1}</span>
      <div>
        {#if link !== null}<a href={href(link)}>{title}</a>{:else}{title}{/if}
        {#if state === "done"}<span class="aside">{t("ceremony.done")}</span>{/if}
        {#if state === "skipped"}<span class="small muted">{t("setup.skipped")}</span>{/if}
        {#if kind === "deposit" && isChainUnknown}<p class="small muted">{t("setup.depositUnknown")}</p>
        {:else if state === "running" && kind !== currentKind}<p class="small muted">{t("setup.running")}</p>{/if}
        {#if kind === "clients"}<ClientsProgress />{/if}
        {#if awaitedOperators.length > 0 && !node.stale}
          <p class="small muted">{t("setup.waitsFor", { names: names(awaitedOperators) })}</p>
        {/if}
      </div>
    </li>
  {/each}
</ol>

<style>
  li {
    position: relative;
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    gap: var(--space-3);
    padding-bottom: var(--space-4);
    color: var(--text-muted);
    overflow-wrap: anywhere;
  }
  .long li {
    padding-bottom: var(--space-2);
  }
  li:not(:last-child)::before {
    content: "";
    position: absolute;
    inset: 1.5rem auto 0 0.75rem;
    border-inline-start: 1px solid var(--border);
  }
  a {
    display: inline-block;
    min-height: 1.5rem;
    color: inherit;
    text-decoration-color: var(--border-strong);
  }
  .done a:not(:hover) {
    text-decoration: none;
  }
  .small {
    font-weight: 400;
  }
  .mark {
    display: grid;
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
  .skipped .mark {
    border-style: dashed;
  }
  li[aria-current] {
    color: var(--text);
    font-weight: 600;
  }
  li[aria-current] .mark {
    border-color: var(--accent);
    background: var(--accent);
    color: var(--on-accent);
  }
</style>
