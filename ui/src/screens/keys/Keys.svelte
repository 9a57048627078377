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
  import { custody } from "../../model/key-shares";
  import { Query } from "../../model/query.svelte";
  import BackupAndTest from "./BackupAndTest.svelte";
  import KeyChoice from "./KeyChoice.svelte";
  import KeySwitchNotice from "./KeySwitchNotice.svelte";
  import OldKeyShares from "./OldKeyShares.svelte";
  import Splits from "../split-key/Splits.svelte";
  import ValidatorName from "../validators/ValidatorName.svelte";

  /** Time after which the backup should be tested again. */
  const TEST_AGAIN_MS = 90 * 86_400_000;
  /** The maximum number of key shares to list. */
  const MAX_ROWS = 100;

  /**
   * Two pages that share one request to the node. The "keys" page makes and tests backups, of the cluster or of the SSV
   * operator key. The "shares" page lists the cluster's key shares, and any that are waiting or have been replaced.
   */
  let { cluster, page }: { cluster: string | null; page: "keys" | "shares" } = $props();
  const app = useApp();
  const { node } = app;
  /** `null` if the node isn't running this cluster. Its key shares can still be backed up. */
  const runningCluster = $derived(node.cluster(cluster ?? ""));
  const keysQuery = new Query(app.backend, "keys");

  function loadKeys(): void {
    void keysQuery.ask({ cluster });
  }
  $effect(() => {
    if (!node.stale) loadKeys();
  });
  $effect(() => {
    if (keysQuery.latest !== null) app.custody.note(cluster, keysQuery.latest);
  });

  const keyInfo = $derived(keysQuery.latest);
  const operatorKey = $derived(page === "keys" ? keyInfo?.operator_key : undefined);
  let choseOperator = $state(false);
  /** Whether the page is about the operator key: the user chose it, or there are no key shares to back up. */
  const ofOperator = $derived(operatorKey !== undefined && (choseOperator || keyInfo?.shares.length === 0));

  const pendingSwitch = $derived(keyInfo === null ? null : keyInfo.switch);
  const oldGenerations = $derived(keyInfo === null ? [] : keyInfo.earlier);

  const agoOrNever = (ms: number | null): string => (ms === null ? t("keys.never") : ago(ms, node.nowMs));
  function testSentence(testedMs: number | null): string {
    if (testedMs === null) return t("keys.notTested");
    return node.nowMs - testedMs > TEST_AGAIN_MS ? t("keys.testAgain") : t("keys.fine");
  }

  /** The state of the latest backup. `practised_ms` is when a cluster's backup was last tested. */
  const backupState = $derived.by(() => {
    const madeMs = (ofOperator ? operatorKey?.backed_up_ms : keyInfo?.backed_up_ms) ?? null;
    const testedMs = (ofOperator ? operatorKey?.tested_ms : keyInfo?.practised_ms) ?? null;
    if (testedMs !== null) return node.minuteMs - testedMs > TEST_AGAIN_MS ? "untested" : "tested";
    return madeMs === null ? "none" : "untested";
  });

  const sentence = $derived.by(() => {
    if (keyInfo === null) return undefined;
    if (!ofOperator && keyInfo.shares.length === 0) return t("keys.none");
    if (!ofOperator && keyInfo.backed_up_ms === null) return t("keys.notBackedUp");
    if (operatorKey?.backed_up_ms === null) return t("keys.operatorNotBackedUp");
    return testSentence(ofOperator ? (operatorKey?.tested_ms ?? null) : keyInfo.practised_ms);
  });

  const facts = $derived(
    keyInfo === null
      ? []
      : [
          { term: t("keys.backedUp"), value: agoOrNever(keyInfo.backed_up_ms) },
          { term: t("keys.tested"), value: agoOrNever(keyInfo.practised_ms) },
          {
            term: t("keys.passwords"),
            value: !keyInfo.sealed
              ? t("keys.textFiles")
              : keyInfo.in_keychain
                ? t("keys.inKeychain")
                : t("keys.sealed"),
          },
          { term: t("keys.folder"), value: keyInfo.folder, mono: true },
          ...(oldGenerations[0] === undefined
            ? []
            : [{ term: t("keys.since"), value: ago(oldGenerations[0].replaced_ms, node.nowMs) }]),
        ],
  );
</script>

<Head
  answers
  title={page === "keys" ? t("nav.keys") : t("keys.title")}
  sentence={page === "keys" ? sentence : t("keys.rule")}
>
  {#if runningCluster?.stage === "queued" && !["complete", "vanished"].includes(runningCluster.deposit.step.kind) && !ofOperator && backupState === "tested"}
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
  <ErrorCard error={keysQuery.error} onretry={loadKeys} />
  {#if keyInfo === null}
    {#if keysQuery.error === null}<Skeleton rows={3} />{/if}
  {:else if keyInfo.shares.length === 0 && !ofOperator}
    <p>{t("keys.noneText")}</p>
  {:else if page === "keys"}
    {#if operatorKey !== undefined && keyInfo.shares.length > 0}<KeyChoice bind:ofOperator={choseOperator} />{/if}
    {#key ofOperator}<BackupAndTest stored={backupState} {cluster} {ofOperator} onchange={loadKeys} />{/key}
  {:else}
    {#if pendingSwitch !== null && runningCluster !== null}<KeySwitchNotice
        pending={pendingSwitch}
        cluster={runningCluster}
        onchange={loadKeys}
      />{/if}
    {#if oldGenerations.length > 0 && runningCluster !== null}<OldKeyShares
        generations={oldGenerations}
        cluster={runningCluster}
        onchange={loadKeys}
      />{/if}
    {#if runningCluster?.splits !== undefined && runningCluster.splits.splits.length > 0}
      <Splits cluster={runningCluster} view={runningCluster.splits} />
    {/if}
    <Card quiet={pendingSwitch !== null || oldGenerations.length > 0}>
      <div class="stack gap-4">
        <p>{app.server.isUsed ? t("server.custody") : custody(keyInfo)}</p>
        <Facts {facts} />
        <Table label={t("keys.title")} columns={[t("validator.name"), t("keys.share")]}>
          {#each keyInfo.shares.slice(0, MAX_ROWS) as { validator, share } (validator)}
            <tr>
              <th scope="row"><ValidatorName pubkey={validator} /></th>
              <td class="number">{short(share)} <Copy text={share} what={t("keys.share")} /></td>
            </tr>
          {/each}
        </Table>
        {#if keyInfo.shares.length > MAX_ROWS}<p class="muted">
            {count("deposit.more", keyInfo.shares.length - MAX_ROWS)}
          </p>{/if}
      </div>
    </Card>
  {/if}
  <p>
    {#if !ofOperator}
      <a href={href({ name: "key-shares" })}>{t("keys.custody")}</a> ·{/if}
    <a href={href({ name: "bring-back" })}>{t("restoreBackup.title")}</a>
    {#if !ofOperator}
      ·
      <a href={href({ name: "move-in" })}>{t("importCharon.title")}</a>{/if}
  </p>
</div>
