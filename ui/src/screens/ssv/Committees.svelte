<script lang="ts">
  import type { HealthState } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Flame from "../../components/Flame.svelte";
  import Table from "../../components/Table.svelte";
  import Tag from "../../components/Tag.svelte";
  import { grouped } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { percent } from "../../model/chart";
  import { committeesOf, committeeState, ownPart, type CommitteeState } from "../../model/own-part";

  /** How many rows to show until the user asks for all of them. */
  const COLLAPSED_ROWS = 4;
  const FLAMES: Record<CommitteeState, HealthState> = {
    stopped: "dark",
    withoutYou: "low",
    unknown: "ash",
    waits: "working",
    noSpare: "low",
    signs: "lit",
    idle: "ash",
  };

  /**
   * A table of the committees that this node's SSV operator belongs to. A committee is a group of operators that run
   * validators together.
   */
  const { node } = useApp();
  let showsAll = $state(false);
  const committees = $derived(committeesOf(node.view));
  // During an outage of its own, the node can't see whether the other operators are signing.
  const isStateUnknown = $derived(node.stale || ownPart(node.view).kind === "fails");
  const stoppedCount = $derived(
    isStateUnknown ? 0 : committees.filter((committee) => committeeState(committee) === "stopped").length,
  );
  const countLabel = $derived(count("ssvHome.committees", committees.length));
</script>

{#if committees.length > 0}
  <Card
    quiet
    title={stoppedCount === 0 ? countLabel : t("ssvHome.withStopped", { all: countLabel, stopped: stoppedCount })}
  >
    {#snippet aside()}
      {#if committees.length > COLLAPSED_ROWS}
        <Button small onclick={() => (showsAll = !showsAll)}>{showsAll ? t("ssvHome.fewer") : t("ssvHome.all")}</Button>
      {/if}
    {/snippet}
    <Table
      label={countLabel}
      columns={[t("ssvHome.committee"), t("seat.state"), t("validator.title"), t("ssvHome.done")]}
    >
      {#each showsAll ? committees : committees.slice(0, COLLAPSED_ROWS) as committee (committee.id)}
        {const { id, name, health, seats } = $derived(committee)}
        {const shownState = $derived(isStateUnknown ? "unknown" : committeeState(committee))}
        <tr>
          <th scope="row">
            <a href={href({ name: "cluster", cluster: id })}>{name}</a>
            {#if ownPart(node.view).kind !== "unregistered" && !committee.for_customers}<Tag tone="info">
                {t("ssvHome.yours")}
              </Tag>{/if}
          </th>
          <td>
            <span class="row gap-2">
              <Flame flame={FLAMES[shownState]} size={20} />
              {t(`ssvHome.state.${shownState}`)}
              {#if shownState === "stopped"}<span class="muted">
                  {t("ssvHome.present", { here: health.here, operators: seats.length })}
                </span>{/if}
            </span>
          </td>
          <td class="number">{grouped(committee.validators)}</td>
          <td class="number">{percent(committee.effectiveness.day)}</td>
        </tr>
      {/each}
    </Table>
  </Card>
{/if}
