<script lang="ts">
  import type { ClusterView } from "$api";

  import MarkShape from "../../components/MarkShape.svelte";
  import { grouped } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { dutiesOf, href } from "../../lib/router";
  import { dutyKind, markWord } from "../../model/words";
  import { formOf } from "../duties/form";

  /** A row of marks for a cluster's latest duties, each linking to its details. The Tab key only stops at misses. */
  let { cluster }: { cluster: ClusterView } = $props();

  const MAX_MARKS = 14;
</script>

<ol aria-label={t("strip.title")}>
  {#each cluster.strip.slice(-MAX_MARKS) as { slot, kind, mark, delay } (`${slot} ${kind}`)}
    {const label = $derived(
      `${dutyKind(kind)}, ${t("slot.numbered", { slot: grouped(slot) })}: ${markWord(mark, delay)}`,
    )}
    <li>
      <a
        href={href(dutiesOf(cluster.id, { duty: { slot, kind } }))}
        aria-label={label}
        title={label}
        tabindex={mark === "missed" ? 0 : -1}
      >
        <MarkShape {mark} {delay} form={formOf(kind)} />
      </a>
    </li>
  {/each}
</ol>

<style>
  ol {
    display: flex;
    flex-wrap: wrap;
    margin-inline-start: -0.25rem;
  }
  a {
    display: grid;
    place-items: center;
    width: 1.5625rem;
    height: 2rem;
    border-radius: var(--radius-input);
  }
  a:hover {
    background: var(--surface-2);
  }
</style>
