<script lang="ts">
  import type { ClusterView, Dependency } from "$api";

  import Button from "../../components/Button.svelte";
  import Shape from "../../components/Shape.svelte";
  import type { ShapeName } from "../../components/shape-name";
  import Table from "../../components/Table.svelte";
  import Tag from "../../components/Tag.svelte";
  import { t } from "../../lib/messages";
  import { partOf, PARTS, partWord, verdictOf, type ShownPart } from "../../model/diversity";
  import { operatorTitle } from "../../model/words";

  /**
   * A table of what each operator's node depends on ("parts"), such as its clients and provider. Entries whose failure
   * would put the cluster at risk are marked with both an icon and a word. Clicking a cell calls `onchoose`.
   */
  let { cluster, onchoose }: { cluster: ClusterView; onchoose: (operator: number, dependency: Dependency) => void } =
    $props();

  function shapeOf({ names, risk }: ShownPart): ShapeName {
    return names === null ? "question" : risk ? "half" : "full";
  }

  function textOf({ names, source, risk }: ShownPart): string {
    if (names === null) return t("unknown");
    const notes = [...(risk ? [t("diversity.risk")] : []), ...(source === "owner" ? [t("diversity.youSay")] : [])];
    return notes.length === 0 ? names : `${names} (${notes.join(", ")})`;
  }
</script>

<Table
  label={t("diversity.parts")}
  columns={[
    t("diversity.part"),
    ...cluster.seats.map((seat) => `${seat.registry_number ?? seat.number}. ${operatorTitle(seat)}`),
  ]}
>
  {#each PARTS as dependency (dependency)}
    {const verdict = $derived(verdictOf(cluster, dependency))}
    <tr>
      <th scope="row">
        <span class="part">
          {partWord(dependency)}
          {#if verdict === "safe"}<Tag tone="ok">{t("diversity.safe")}</Tag>{/if}
          {#if verdict === "risk"}<Tag tone="warning">{t("diversity.risk")}</Tag>{/if}
          {#if verdict === "unknown"}<Tag tone="ash">{t("diversity.unsure")}</Tag>{/if}
        </span>
      </th>
      {#each cluster.seats as seat (seat.number)}
        {const part = $derived(partOf(cluster, seat, dependency))}
        {const text = $derived(textOf(part))}
        <td>
          <Button
            small
            kind="quiet"
            label={t("diversity.cell", { text, part: partWord(dependency), name: operatorTitle(seat) })}
            onclick={() => {
              onchoose(seat.number, dependency);
            }}
          >
            <Shape shape={shapeOf(part)} />{text}
          </Button>
        </td>
      {/each}
    </tr>
  {/each}
</Table>

<style>
  /* Narrow, so that seven operators fit into a window of the usual size. */
  .part {
    display: grid;
    gap: var(--space-1);
    justify-items: start;
  }
  td {
    padding: var(--space-1) 0;
  }
  td :global(button.small) {
    gap: var(--space-1);
    padding-inline: var(--space-1);
    text-align: start;
  }
</style>
