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
  import { custody, earlierIn, switchIn } from "../../model/key-shares";
  import { Query } from "../../model/query.svelte";
  import BackupAndTest from "./BackupAndTest.svelte";
  import KeyChoice from "./KeyChoice.svelte";
  import KeySwitchNotice from "./KeySwitchNotice.svelte";
  import OldKeyShares from "./OldKeyShares.svelte";
  import ValidatorName from "../validators/ValidatorName.svelte";

  /** Time after which the backup should be tested again. */
  const TEST_AGAIN_MS = 90 * 86_400_000;
  /** Most key shares in the list. */
  const MAX_ROWS = 100;
  /** Backup of a cluster and of the operator key, or the key shares of the cluster. */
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
    if (keys.latest !== null) app.custody.note(cluster, keys.latest);
  });

  const kept = $derived(keys.latest);
  const operatorKey = $derived(page === "keys" ? kept?.operator_key : undefined);
  let choseOperator = $state(false);
  const ofOperator = $derived(operatorKey !== undefined && (choseOperator || kept?.shares.length === 0));
  const pending = $derived(kept === null ? null : switchIn(kept));
  const earlier = $derived(kept === null ? [] : earlierIn(kept));
  const when = (ms: number | null): string => (ms === null ? t("keys.never") : ago(ms, node.nowMs));
  function testSentence(testedMs: number | null): string {
    if (testedMs === null) return t("keys.notTested");
    return node.nowMs - testedMs > TEST_AGAIN_MS ? t("keys.testAgain") : t("keys.fine");
  }
  const stored = $derived.by(() => {
    const madeMs = (ofOperator ? operatorKey?.backed_up_ms : kept?.backed_up_ms) ?? null;
    const testedMs = (ofOperator ? operatorKey?.tested_ms : kept?.practised_ms) ?? null;
    if (testedMs !== null) return node.minuteMs - testedMs > TEST_AGAIN_MS ? "untested" : "tested";
    return madeMs === null ? "none" : "untested";
  });
  const sentence = $derived.by(() => {
    if (kept === null) return undefined;
    if (!ofOperator && kept.shares.length === 0) return t("keys.none");
    if (!ofOperator && kept.backed_up_ms === null) return t("keys.notBackedUp");
    if (operatorKey?.backed_up_ms === null) return t("keys.operatorNotBackedUp");
    return testSentence(ofOperator ? (operatorKey?.tested_ms ?? null) : kept.practised_ms);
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

<Head
  answers
  title={page === "keys" ? t("nav.keys") : t("keys.title")}
  sentence={page === "keys" ? sentence : t("keys.rule")}
>
  {#if shown?.stage === "queued" && !["complete", "vanished"].includes(shown.deposit.step.kind) && !ofOperator && stored === "tested"}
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
  {:else if kept.shares.length === 0 && !ofOperator}
    <p>{t("keys.noneText")}</p>
  {:else if page === "keys"}
    {#if operatorKey !== undefined && kept.shares.length > 0}<KeyChoice bind:ofOperator={choseOperator} />{/if}
    {#key ofOperator}<BackupAndTest {stored} {cluster} {ofOperator} onchange={ask} />{/key}
  {:else}
    {#if pending !== null && shown !== null}<KeySwitchNotice {pending} cluster={shown} onchange={ask} />{/if}
    {#if earlier.length > 0 && shown !== null}<OldKeyShares generations={earlier} cluster={shown} onchange={ask} />{/if}
    <Card quiet={pending !== null || earlier.length > 0}>
      <div class="stack gap-4">
        <p>{app.server.isUsed ? t("server.custody") : custody(kept)}</p>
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
    {#if !ofOperator}
      <a href={href({ name: "key-shares" })}>{t("keys.custody")}</a> ·{/if}
    <a href={href({ name: "bring-back" })}>{t("restoreBackup.title")}</a>
    {#if !ofOperator}
      ·
      <a href={href({ name: "move-in" })}>{t("importCharon.title")}</a>{/if}
  </p>
</div>
