<script lang="ts">
  import type { Check, Grade } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import OpenSettings from "../../components/OpenSettings.svelte";
  import Shape from "../../components/Shape.svelte";
  import type { ShapeName } from "../../components/shape-name";
  import { count, t } from "../../lib/messages";
  import { unreachable } from "../../lib/unreachable";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { gradeWord } from "../../model/words";
  import { fixFor, settingsFor } from "./fix";

  /**
   * The results of the node's health checks (clock, disk, beacon nodes and so on), with a button to run them again.
   * Checks that passed are collapsed. `stale` means that the node's last report is out of date.
   */
  let { checks, stale }: { checks: readonly Check[]; stale: boolean } = $props();
  const app = useApp();
  const recheck = new Query(app.backend, "checks");
  const isChecking = $derived(recheck.busy);

  const passed = $derived(checks.filter(({ grade }) => grade === "good"));
  const notPassed = $derived(checks.filter(({ grade }) => grade !== "good"));
  const countWithGrade = (grade: Grade): number => checks.filter((check) => check.grade === grade).length;
  const summary = $derived.by(() => {
    if (stale) return t("health.unknownNow");
    if (checks.length === 0) return t("checks.none");
    if (countWithGrade("red") > 0) return count("checks.red", countWithGrade("red"));
    if (countWithGrade("amber") > 0) return count("checks.amber", countWithGrade("amber"));
    return notPassed.length > 0 ? count("checks.unknown", notPassed.length) : t("checks.good");
  });

  function shapeFor(grade: Grade): ShapeName {
    switch (grade) {
      case "good":
        return "full";
      case "amber":
        return "half";
      case "red":
        return "crossed";
      case "unknown":
        return "question";
      default:
        return unreachable(grade);
    }
  }

  function runChecks(): void {
    void recheck.ask({});
  }
</script>

<Card>
  <h2 class="aside">{t("checks.title")}</h2>
  <div class="stack gap-2">
    <div class="top">
      <p role="status" class="lead">{isChecking ? t("checks.measuring") : summary}</p>
      <Button small disabled={isChecking || stale} onclick={runChecks}>{t("checks.again")}</Button>
    </div>
    <ErrorCard error={recheck.error} />
    {#if notPassed.length > 0}{@render list(notPassed)}{/if}
    {#if passed.length > 0}<Disclosure title={t("checks.passed", { n: passed.length })}>
        {@render list(passed)}
      </Disclosure>{/if}
  </div>
</Card>

{#snippet list(shown: readonly Check[])}
  <ul>
    {#each shown as check, index (`${index} ${check.title}`)}
      {const grade = $derived(stale ? "unknown" : check.grade)}
      <li>
        <span class="grade"><Shape shape={shapeFor(grade)} />{gradeWord(grade)}</span>
        <div>
          <h3>{check.title}</h3>
          <p>{check.found}</p>
          {#if check.remedy !== null}
            {const fix = $derived(fixFor(check.measured))}
            {const settings = $derived(settingsFor(check.measured))}
            <p class="act">{check.remedy}</p>
            {#if fix !== null}<div>
                <Button
                  small
                  onclick={() => {
                    app.router.go(fix.route);
                  }}
                >
                  {fix.label}
                </Button>
              </div>{/if}
            {#if settings !== null}<OpenSettings {settings} />{/if}
          {/if}
          <details>
            <summary>{t("checks.why")}</summary>
            <p>{check.why}</p>
          </details>
        </div>
      </li>
    {/each}
  </ul>
{/snippet}

<style>
  .top {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: space-between;
    gap: var(--space-3);
  }
  ul {
    display: grid;
  }
  li {
    display: grid;
    grid-template-columns: 8.5rem minmax(0, 1fr);
    gap: var(--space-3);
    padding: var(--space-3) 0;
    border-top: 1px solid var(--border);
  }
  li > div {
    display: grid;
    gap: var(--space-1);
  }
  .grade {
    display: inline-flex;
    align-items: center;
    align-self: start;
    gap: var(--space-2);
    font-weight: 600;
  }
  h3 {
    font-size: var(--size-2);
  }
  p {
    overflow-wrap: anywhere;
  }
  .act {
    font-weight: 600;
  }
  summary {
    font-size: var(--size-1);
  }
  @media (max-width: 40rem) {
    li {
      grid-template-columns: minmax(0, 1fr);
    }
  }
</style>
