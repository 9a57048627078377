<script lang="ts">
  import type { SsvCluster, SsvClusterState, SsvDuties } from "$api";
  import { untrack } from "svelte";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Facts from "../../components/Facts.svelte";
  import Form from "../../components/Form.svelte";
  import Notice from "../../components/Notice.svelte";
  import Shape, { type ShapeName } from "../../components/Shape.svelte";
  import SubmitButton from "../../components/SubmitButton.svelte";
  import Table from "../../components/Table.svelte";
  import TextField from "../../components/TextField.svelte";
  import WebLink from "../../components/WebLink.svelte";
  import { ago, short } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { SsvDirectory } from "../../model/ssv-directory.svelte";
  import type { SsvModel } from "../../model/ssv.svelte";
  import ChangeDialog, { type Begun } from "./ChangeDialog.svelte";
  import type { SsvPlan } from "./plan.svelte";
  import TaskStatus from "./TaskStatus.svelte";
  import { clusterWords, dutyWords, hasQuorum, urgentFirst } from "./words";

  /** Registered validators: their latest duties, their operators and their balance. `account`: that of an alert. */
  let { plan, model, account }: { plan: SsvPlan; model: SsvModel; account: string | null } = $props();
  /** Time between two updates while the page is open, about an epoch. */
  const REFRESH_MS = 384_000;
  const SHAPES: Record<SsvClusterState, ShapeName> = {
    funded: "full",
    low: "half",
    critical: "crossed",
    liquidated: "crossed",
    empty: "pending",
  };
  const { clock, node } = useApp();
  const subject = $derived(plan.input.subject === "" ? plan.input.owner : plan.input.subject);
  const watched = $derived(model.reply?.watched ?? null);
  const clusters = $derived(urgentFirst(watched?.clusters ?? []));
  /** The first group that needs money has the main button. */
  const urgent = $derived(clusters.find(({ state }) => state !== "funded" && state !== "empty"));
  let begun = $state.raw<Begun | null>(null);

  /** Transactions for a group, the one for its balance first. */
  function actsFor({ state }: SsvCluster): Begun["act"][] {
    if (state === "empty") return ["withdraw"];
    return [state === "liquidated" ? "reactivate" : "add_balance", "fee_recipient", "replace"];
  }

  function endsFor({ state }: SsvDuties): Begun["act"][] {
    return state === "active" ? ["exit", "remove"] : ["remove"];
  }

  function closeDialog(): void {
    begun = null;
    look(watched?.subject ?? "");
  }

  function look(wanted: string): void {
    if (!model.busy && wanted !== "") void model.start(plan.network, { kind: "watch", subject: wanted });
  }
  // Only a state that the node has read before is read again by itself.
  $effect(() =>
    clock.every(REFRESH_MS, () => {
      if (begun === null) look(watched?.subject ?? "");
    }),
  );

  const isReady = $derived(model.reply !== null && !model.busy);
  let shownAccount: string | null = null;
  $effect(() => {
    if (account === null || account === shownAccount || !isReady) return;
    shownAccount = account;
    plan.input.subject = account;
    untrack(() => {
      look(account);
    });
  });

  // A page never replaces its model.
  // svelte-ignore state_referenced_locally
  const directory = new SsvDirectory(useApp(), model, () => ({
    network: plan.network,
    numbers: [...new Set(watched?.clusters.flatMap((cluster) => cluster.operators))],
  }));
</script>

{#if begun === null}
  <TaskStatus {model} task="watch" />
{:else}
  <ChangeDialog {begun} network={plan.network} {model} onclose={closeDialog} />
{/if}
{#if watched !== null}
  <p class="muted">{t("ssv.watch.asOf", { ago: ago(watched.at_ms, node.minuteMs) })}</p>
  {#if watched.ignored.length > 0}
    <Notice tone="error">
      <ul class="stack gap-2">
        {#each watched.ignored as reason (reason)}<li>{reason}</li>{/each}
      </ul>
    </Notice>
  {/if}
  {#if watched.warnings.length > 0}
    <Notice tone="warning">
      <ul class="stack gap-2">
        {#each watched.warnings as warning (warning)}<li>{warning}</li>{/each}
      </ul>
    </Notice>
  {/if}
  {#if watched.clusters.length === 0 && watched.ignored.length === 0}<p role="status">{t("ssv.watch.none")}</p>{/if}
  {#each clusters as cluster (`${cluster.owner} ${cluster.operators.join()}`)}
    <Card title={t("ssv.watch.cluster", { operators: directory.called(cluster.operators) })}>
      <div class="stack gap-4">
        <p class="lead">
          <Shape shape={hasQuorum(cluster) ? SHAPES[cluster.state] : "crossed"} />
          {clusterWords(cluster)}
        </p>
        {#if cluster.left.length > 0}<p>
            <strong>{t("ssv.watch.left", { operators: directory.called(cluster.left) })}</strong>
          </p>{/if}
        {#if cluster.state === "low" || cluster.state === "critical"}
          <p>
            {cluster.deposit === null
              ? t("ssv.watch.migrate")
              : t("ssv.watch.deposit", { amount: cluster.deposit[0], days: cluster.deposit[1] })}
          </p>
        {/if}
        <div class="row">
          {#each actsFor(cluster) as act, position (act)}
            <Button
              kind={position === 0 && cluster === urgent ? "first" : "plain"}
              disabled={model.busy}
              onclick={() => {
                begun = { act, subject: cluster.owner, operators: cluster.operators };
              }}
            >
              {t(`ssv.act.${act}`)}
            </Button>
          {/each}
        </div>
        <Facts
          facts={[
            { term: t("ssv.watch.balance"), value: cluster.balance, mono: true },
            ...(cluster.stake_eth === null
              ? []
              : [{ term: t("ssv.assumedStake"), value: `${cluster.stake_eth} ETH`, mono: true }]),
            { term: t("ssv.operators.validators"), value: String(cluster.validators), mono: true },
            {
              term: t("ssv.watch.needed"),
              value: t("ssv.watch.neededOf", { needed: cluster.needed, all: cluster.operators.length }),
            },
          ]}
        />
      </div>
    </Card>
  {/each}
  {#if watched.clusters.length > 0}<p class="muted">{t("ssv.watch.decrypt")}</p>{/if}
  {#if watched.more_clusters > 0}<p>{count("ssv.watch.more", watched.more_clusters)}</p>{/if}
  {#if watched.no_duties !== null}<p role="status">{watched.no_duties}</p>{/if}
  {#if watched.validators.length > 0}
    <Card title={t("ssv.watch.duties")} quiet>
      <Table
        label={t("ssv.watch.duties")}
        columns={[t("ssv.watch.validator"), t("ssv.watch.latest"), t("ssv.watch.end")]}
      >
        {#each watched.validators as duties (duties.pubkey)}
          <tr>
            <th scope="row" class="number">{short(duties.pubkey)}</th>
            <td>{dutyWords(duties)}</td>
            <td>
              <div class="row">
                {#each endsFor(duties) as act (act)}
                  <Button
                    small
                    label={`${t(`ssv.act.${act}`)} ${short(duties.pubkey)}`}
                    disabled={model.busy}
                    onclick={() => {
                      begun = { act, subject: duties.pubkey, operators: [] };
                    }}
                  >
                    {t(`ssv.act.${act}`)}
                  </Button>
                {/each}
              </div>
            </td>
          </tr>
        {/each}
      </Table>
    </Card>
  {/if}
  <WebLink url={plan.pages.app} label={t("ssv.register.app")} />
{/if}
<Card title={t("ssv.watch.title")} quiet={watched !== null}>
  <Form>
    <TextField
      required={watched === null}
      mono
      label={t("ssv.watch.subject")}
      hint={t("ssv.watch.subjectHint")}
      bind:value={
        () => subject,
        (typed) => {
          plan.input.subject = typed;
        }
      }
    />
    <SubmitButton
      kind={watched === null ? "first" : "plain"}
      busy={model.busy}
      missing={subject.trim() === "" ? t("ssv.needsOwner") : null}
      onclick={() => {
        look(subject.trim());
      }}
    >
      {t("ssv.watch.look")}
    </SubmitButton>
  </Form>
</Card>

<style>
  .lead {
    display: flex;
    gap: var(--space-2);
    align-items: center;
  }
</style>
