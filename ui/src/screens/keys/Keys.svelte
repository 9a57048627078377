<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Copy from "../../components/Copy.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Facts from "../../components/Facts.svelte";
  import Head from "../../components/Head.svelte";
  import Table from "../../components/Table.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { ago, short } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { stepOfCluster } from "../../model/cluster-steps";
  import { custody, earlierIn, switchIn } from "../../model/key-shares";
  import { Query } from "../../model/query.svelte";
  import BackupAndTest from "./BackupAndTest.svelte";
  import KeySwitchNotice from "./KeySwitchNotice.svelte";
  import OldKeyShares from "./OldKeyShares.svelte";
  import ValidatorName from "../validators/ValidatorName.svelte";

  /** Time after which the backup should be tested again. */
  const TEST_AGAIN_MS = 90 * 86_400_000;
  /** Most key shares in the list. */
  const MAX_ROWS = 100;
  /** Backup of a cluster, or its key shares. */
  let { cluster, page }: { cluster: string | null; page: "keys" | "shares" } = $props();
  const app = useApp();
  const { node } = app;
  const shown = $derived(node.cluster(cluster ?? ""));
  const keys = new Query(app.backend, "keys");

  function ask(): void {
    void keys.ask({ cluster });
  }
  $effect(() => {
    if (!node.stale) ask();
  });
  $effect(() => {
    if (cluster !== null && keys.latest !== null) app.custody.note(cluster, keys.latest);
  });

  const kept = $derived(keys.latest);
  const pending = $derived(kept === null ? null : switchIn(kept));
  const earlier = $derived(kept === null ? [] : earlierIn(kept));
  const when = (ms: number | null): string => (ms === null ? t("keys.never") : ago(ms, node.nowMs));
  const sentence = $derived.by(() => {
    if (kept === null) return undefined;
    if (kept.shares.length === 0) return t("keys.none");
    if (kept.backed_up_ms === null) return t("keys.notBackedUp");
    if (kept.practised_ms === null) return t("keys.notTested");
    return node.nowMs - kept.practised_ms > TEST_AGAIN_MS ? t("keys.testAgain") : t("keys.fine");
  });
  const facts = $derived(
    kept === null
      ? []
      : [
          { term: t("keys.backedUp"), value: when(kept.backed_up_ms) },
          { term: t("keys.tested"), value: when(kept.practised_ms) },
          {
            term: t("keys.passwords"),
            value: !kept.sealed ? t("keys.textFiles") : kept.in_keychain ? t("keys.inKeychain") : t("keys.sealed"),
          },
          { term: t("keys.folder"), value: kept.folder, mono: true },
          ...(earlier[0] === undefined
            ? []
            : [{ term: t("keys.since"), value: ago(earlier[0].replaced_ms, node.nowMs) }]),
        ],
  );
</script>

<Head title={page === "keys" ? t("nav.keys") : t("keys.title")} sentence={page === "keys" ? sentence : t("keys.rule")}>
  {#if shown !== null && stepOfCluster(shown, (kept?.practised_ms ?? null) !== null) === "deposit"}
    <Button
      kind="first"
      onclick={() => {
        app.router.go({ name: "deposit", cluster });
      }}
    >
      {t("keys.toDeposit")}
    </Button>
  {/if}
</Head>
<div class="stack gap-4">
  <ErrorCard error={keys.error} onretry={ask} />
  {#if kept === null}
    {#if keys.error === null}<Skeleton rows={3} />{/if}
  {:else if kept.shares.length === 0}
    <p>{t("keys.noneText")}</p>
  {:else if page === "keys"}
    <div class="columns"><BackupAndTest {cluster} onchange={ask} /></div>
  {:else}
    {#if pending !== null && shown !== null}<KeySwitchNotice {pending} cluster={shown} onchange={ask} />{/if}
    {#if earlier.length > 0 && shown !== null}<OldKeyShares generations={earlier} cluster={shown} onchange={ask} />{/if}
    <Card>
      <div class="stack gap-4">
        <p>{custody(kept)}</p>
        <Facts {facts} />
        <Table label={t("keys.title")} columns={[t("validator.name"), t("keys.share")]}>
          {#each kept.shares.slice(0, MAX_ROWS) as { validator, share } (validator)}
            <tr>
              <th scope="row"><ValidatorName pubkey={validator} /></th>
              <td class="number">{short(share)} <Copy text={share} what={t("keys.share")} /></td>
            </tr>
          {/each}
        </Table>
        {#if kept.shares.length > MAX_ROWS}<p class="muted">
            {count("deposit.more", kept.shares.length - MAX_ROWS)}
          </p>{/if}
      </div>
    </Card>
  {/if}
  <p>
    <a href={href({ name: "key-shares" })}>{t("keys.custody")}</a> ·
    <a href={href({ name: "bring-back" })}>{t("restoreBackup.title")}</a>
    ·
    <a href={href({ name: "move-in" })}>{t("importCharon.title")}</a>
  </p>
</div>
