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

  /** Rows before the owner asks for all. */
  const FIRST = 4;
  const FLAMES: Record<CommitteeState, HealthState> = {
    stopped: "dark",
    withoutYou: "low",
    unknown: "ash",
    waits: "working",
    noSpare: "low",
    signs: "lit",
    idle: "ash",
  };
  const { node } = useApp();
  let showsAll = $state(false);
  const committees = $derived(committeesOf(node.view));
  // In its own outage, the node cannot see whether the other operators sign.
  const isBlind = $derived(node.stale || ownPart(node.view).kind === "fails");
  const stopped = $derived(isBlind ? 0 : committees.filter((one) => committeeState(one) === "stopped").length);
  const all = $derived(count("ssvHome.committees", committees.length));
</script>

{#if committees.length > 0}
  <Card quiet title={stopped === 0 ? all : t("ssvHome.withStopped", { all, stopped })}>
    {#snippet aside()}
      {#if committees.length > FIRST}
        <Button small onclick={() => (showsAll = !showsAll)}>{showsAll ? t("ssvHome.fewer") : t("ssvHome.all")}</Button>
      {/if}
    {/snippet}
    <Table label={all} columns={[t("ssvHome.committee"), t("seat.state"), t("validator.title"), t("ssvHome.done")]}>
      {#each showsAll ? committees : committees.slice(0, FIRST) as committee (committee.id)}
        {@const { id, name, health, seats } = committee}
        {@const shown = isBlind ? "unknown" : committeeState(committee)}
        <tr>
          <th scope="row">
            <a href={href({ name: "cluster", cluster: id })}>{name}</a>
            {#if ownPart(node.view).kind !== "unregistered" && !committee.for_customers}<Tag tone="info">
                {t("ssvHome.yours")}
              </Tag>{/if}
          </th>
          <td>
            <span class="row gap-2">
              <Flame flame={FLAMES[shown]} size={20} />
              {t(`ssvHome.state.${shown}`)}
              {#if shown === "stopped"}<span class="muted">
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
