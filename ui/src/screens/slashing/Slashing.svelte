<script lang="ts">
  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Folds from "../../components/Folds.svelte";
  import Head from "../../components/Head.svelte";
  import Table from "../../components/Table.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { bytes, grouped } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { blocks, votes } from "../../model/signing-history";
  import ValidatorName from "../validators/ValidatorName.svelte";
  import Export from "./Export.svelte";
  import Import from "./Import.svelte";
  import KnownSlashings from "./KnownSlashings.svelte";

  let { cluster }: { cluster: string } = $props();
  const app = useApp();
  const record = new Query(app.backend, "slashing");

  function ask(): void {
    void record.ask({ cluster });
  }
  // Runs again after a reconnect.
  $effect(() => {
    if (!app.node.stale) ask();
  });

  const kept = $derived(record.latest);
  const sentence = $derived(
    kept === null
      ? undefined
      : kept.validators.length === 0
        ? t("signingHistory.none")
        : count("signingHistory.sentence", kept.validators.length),
  );
</script>

<Head answers title={t("nav.slashing")} {sentence} more={t("signingHistory.what")} />
<div class="stack gap-4">
  <ErrorCard error={record.error} onretry={ask} />
  <Card title={t("signingHistory.title")}>
    {#if kept === null}
      {#if record.busy}
        <p class="muted">{t("signingHistory.waiting")}</p>
        <Skeleton rows={3} />
      {:else}
        <p class="muted">{t("signingHistory.unknown")}</p>
      {/if}
    {:else if kept.validators.length === 0}
      <p>{t("signingHistory.noneText")}</p>
    {:else}
      <Table
        label={t("signingHistory.title")}
        columns={[
          t("signingHistory.validator"),
          t("signingHistory.votes"),
          t("signingHistory.blocks"),
          t("signingHistory.entries"),
        ]}
      >
        {#each kept.validators as { pubkey, reach, entries } (pubkey)}
          <tr>
            <th scope="row"><ValidatorName {pubkey} /></th>
            <td class="number">{votes(reach)}</td>
            <td class="number">{blocks(reach)}</td>
            <td class="number">{grouped(entries)}</td>
          </tr>
        {/each}
      </Table>
      <p class="muted small">{t("signingHistory.size", { size: bytes(kept.bytes) })}</p>
    {/if}
  </Card>
  <Folds><Import {cluster} onimported={ask} /><Export {cluster} /><KnownSlashings /></Folds>
</div>

<style>
  .small {
    margin-top: var(--space-3);
  }
</style>
