<script lang="ts">
  import { t } from "../../lib/messages";
  import { risksOf, type RiskFacts } from "./risks";

  /** A plan's risks, in the same words wherever someone agrees to it. Use `compact` if they share the page. */
  let { facts, compact = false }: { facts: RiskFacts; compact?: boolean } = $props();
</script>

<ul class={["risks", compact ? "compact small" : "titled"]} aria-label={t("risk.title")}>
  {#each risksOf(facts) as { topic, text, standsOut } (topic)}
    <li class={{ standsOut }}>
      {#if !compact}<strong>{t(`risk.topic.${topic}`)}</strong>{/if}
      <span>{text}</span>
    </li>
  {/each}
</ul>

<style>
  ul {
    display: grid;
    gap: 0.125rem;
  }
  li {
    border-inline-start: 3px solid var(--border);
  }
  .standsOut {
    border-color: var(--warn);
    background: var(--warn-soft);
  }
  .compact li {
    padding-inline-start: var(--space-2);
    line-height: 1.35;
  }
  .titled {
    gap: var(--space-2);
  }
  .titled li {
    display: grid;
    grid-template-columns: 5.5rem minmax(0, 1fr);
    gap: var(--space-2);
    padding: var(--space-1) var(--space-2) var(--space-1) var(--space-3);
    line-height: 1.4;
  }
</style>
