<script lang="ts">
  import type { BeaconState, BeaconView } from "$api";

  import Card from "../../components/Card.svelte";
  import Table from "../../components/Table.svelte";
  import Shape from "../../components/Shape.svelte";
  import type { ShapeName } from "../../components/shape-name";
  import { grouped } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { unreachable } from "../../lib/unreachable";
  import { beaconWord } from "../../model/words";

  /**
   * A table of the beacon nodes and their states. `stale` means that the node's last report is out of date, so every
   * state is shown as unknown. `technical` adds each one's last error.
   */
  let { beacons, stale, technical }: { beacons: readonly BeaconView[]; stale: boolean; technical: boolean } = $props();

  function shapeFor(state: BeaconState): ShapeName {
    switch (state) {
      case "ready":
        return "full";
      case "no_execution":
      case "stalled":
      case "syncing":
        return "half";
      case "other_network":
      case "outdated":
      case "refusing":
      case "silent":
      case "unexpected_response":
        return "hollow";
      case "unknown":
        return "question";
      default:
        return unreachable(state);
    }
  }
</script>

<Card title={t("beacons.title")} value={beacons.map(({ state }) => beaconWord(stale ? "unknown" : state)).join(", ")}>
  <Table
    label={t("beacons.title")}
    columns={[
      t("beacons.url"),
      t("beacons.state"),
      t("beacons.version"),
      t("beacons.head"),
      t("beacons.latency"),
      t("beacons.headDelay"),
    ]}
  >
    {#each beacons as beacon (beacon.url)}
      {const state = $derived(stale ? "unknown" : beacon.state)}
      <tr>
        <th scope="row" class="number">{beacon.url}</th>
        <td>
          <span class="state"><Shape shape={shapeFor(state)} />{beaconWord(state)}</span>
          {#if state === "ready" && beacon.blocks_error !== undefined}<br /><span class="small">
              {t("beacons.noBlocks")}
            </span>{/if}
          {#if (technical || state === "unexpected_response") && beacon.last_error !== null}
            <br /><span class="small muted">{beacon.last_error}</span>
          {/if}
        </td>
        <td>{beacon.version ?? "–"}</td>
        <td class="number">{beacon.head_slot === null ? "–" : grouped(beacon.head_slot)}</td>
        <td class="number">{beacon.latency_ms === null ? "–" : `${beacon.latency_ms} ms`}</td>
        <td class="number">{beacon.head_delay_ms === null ? "–" : `${beacon.head_delay_ms} ms`}</td>
      </tr>
    {/each}
  </Table>
</Card>

<style>
  .state {
    display: inline-flex;
    align-items: center;
    gap: var(--space-2);
  }
  th {
    overflow-wrap: anywhere;
  }
</style>
