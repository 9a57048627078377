<script lang="ts">
  import { tick } from "svelte";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Head from "../../components/Head.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { STEPS, type Step } from "../../model/preferences.svelte";
  import Beacons from "../health/Beacons.svelte";
  import Checks from "../health/Checks.svelte";
  import BeaconChoice from "../node/BeaconChoice.svelte";
  import KeepRunning from "../node/KeepRunning.svelte";
  import NameChoice from "../node/NameChoice.svelte";
  import HowItWorks from "./HowItWorks.svelte";
  import SetupStatus from "./SetupStatus.svelte";
  import { conditions, stepAt, stepName, stepOf, stepPlace } from "./steps";

  let { step: asked }: { step: string } = $props();
  const { node, preferences, router, unsaved } = useApp();

  // Without a step in the address, the setup resumes at the stored one.
  const resumed = $derived(stepOf(asked) === null && preferences.setup !== "how");
  const step = $derived(stepOf(asked) ?? preferences.setup);
  $effect(() => {
    if (preferences.setup !== step) preferences.setup = step;
  });
  const [before, after] = $derived([stepAt(step, -1), stepAt(step, 1)]);
  const isReady = $derived(conditions(node.stale ? null : node.view).every(({ met }) => met));
  const title = $derived(step === "done" && !isReady ? t("setup.almostDone") : stepName(step));
  // The start at boot has a step of its own.
  const checks = $derived((node.view?.checks ?? []).filter(({ measured }) => measured.check !== "reboot"));
  const fails = $derived(step === "checks" && checks.some(({ grade }) => grade === "red"));

  let saving = $state(false);
  let content = $state<HTMLElement>();
  async function next(to: Step): Promise<void> {
    saving = true;
    const saved = await unsaved.save();
    saving = false;
    if (saved) {
      router.go({ name: "setup", step: to });
      return;
    }
    // A form that could not be saved shows why, which may be far above this button.
    await tick();
    content?.querySelector("[role=alert], [aria-invalid=true]")?.scrollIntoView({ block: "center" });
  }
</script>

<Head {title} sentence={stepPlace(step)} more={resumed ? t("setup.saved") : null} />
<div class="sides">
  <ol aria-label={t("setup.steps")}>
    {#each STEPS as one, index (one)}
      <li>
        <a href={href({ name: "setup", step: one })} aria-current={one === step ? "step" : undefined}>
          <span class="number" aria-hidden="true">{index + 1}</span>{stepName(one)}
        </a>
      </li>
    {/each}
  </ol>
  <div class="stack gap-4" bind:this={content}>
    {#if step === "how"}
      <HowItWorks />
    {:else if step === "running"}
      <KeepRunning />
    {:else if step === "name"}
      <NameChoice />
    {:else if step === "beacon"}
      <p>{t("setup.beaconText")}</p>
      <BeaconChoice searches />
      {#if node.view !== null && node.view.beacons.length > 0}<Beacons
          beacons={node.view.beacons}
          stale={node.stale}
          technical={preferences.technical}
        />{/if}
    {:else if step === "checks"}
      <p>{t("setup.checksText")}</p>
      <Checks {checks} stale={node.stale} />
    {:else}
      <Card><div class="stack"><SetupStatus /></div></Card>
    {/if}
    <div class="buttons sticks">
      {#if before !== null}
        <Button
          onclick={() => {
            router.go({ name: "setup", step: before });
          }}
        >
          {t("setup.back")}
        </Button>
      {/if}
      {#if after !== null}
        <Button kind={fails ? "plain" : "first"} disabled={saving} onclick={() => void next(after)}>
          {fails ? t("setup.nextAnyway") : t("setup.next")}
        </Button>
      {:else}
        <Button
          kind="first"
          onclick={() => {
            router.go({ name: "home" });
          }}
        >
          {t("dialog.close")}
        </Button>
      {/if}
    </div>
  </div>
</div>

<style>
  .sides {
    display: grid;
    grid-template-columns: 12.5rem minmax(0, 1fr);
    gap: var(--space-5);
    align-items: start;
  }
  ol {
    display: grid;
    gap: 2px;
  }
  a {
    display: flex;
    align-items: center;
    gap: var(--space-3);
    min-height: 2.375rem;
    padding: 0 var(--space-3);
    border-radius: var(--radius-card);
    color: var(--text-muted);
    text-decoration: none;
  }
  a:hover {
    background: var(--surface-2);
    color: var(--text);
  }
  a[aria-current] {
    background: var(--accent-soft);
    color: var(--text);
    font-weight: 600;
    box-shadow: inset 0 0 0 1px var(--accent);
  }
  @media (max-width: 899px) {
    .sides {
      grid-template-columns: minmax(0, 1fr);
    }
    ol {
      display: flex;
      flex-wrap: wrap;
    }
  }
</style>
