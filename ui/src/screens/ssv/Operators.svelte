<script lang="ts">
  import { untrack } from "svelte";
  import { SSV_PAGES, type SsvOperator } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Folds from "../../components/Folds.svelte";
  import Form from "../../components/Form.svelte";
  import Notice from "../../components/Notice.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import Table from "../../components/Table.svelte";
  import TextField from "../../components/TextField.svelte";
  import WebLink from "../../components/WebLink.svelte";
  import { grouped } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import type { SettingsModel } from "../../model/settings.svelte";
  import type { SsvModel } from "../../model/ssv.svelte";
  import ExecutionClient from "../node/ExecutionClient.svelte";
  import RealMoney from "../RealMoney.svelte";
  import { isUsable, operatorOf, SSV_NETWORKS, toggled } from "./choice";
  import type { SsvPlan } from "./plan.svelte";
  import TaskStatus from "./TaskStatus.svelte";

  /** Choice of the operators, with their fees and what can stop several of them. */
  let { plan, model, settings }: { plan: SsvPlan; model: SsvModel; settings: SettingsModel } = $props();
  const found = $derived(model.reply?.operators ?? null);
  const usable = $derived(isUsable(found, plan.chosen));
  const { node } = useApp();
  const own = $derived(operatorOf(node.view)?.number ?? null);
  let isListed = false;

  const find = (numbers: number[]): void => void model.start(plan.network, { kind: "operators", numbers });
  const accepts = (operator: SsvOperator): string =>
    operator.private ? t("ssv.operators.admitted") : t("ssv.operators.everyone");
  $effect(() => {
    if (!settings.hasExecutionClient || model.reply === null) return;
    untrack(() => {
      if (!isListed && found === null && !model.busy) find(plan.chosen);
      isListed = true;
    });
  });
</script>

{#if !settings.hasExecutionClient && settings.reply !== null}<ExecutionClient {settings} />{/if}
<Card title={t("ssv.operators.title")} quiet={!settings.hasExecutionClient}>
  <div class="stack gap-4">
    <p>{t("ssv.operators.text")}</p>
    <div class="row">
      <strong>{t("plan.network")}</strong>
      <Segmented
        legend={t("plan.network")}
        options={SSV_NETWORKS.map((value) => ({ value, label: value }))}
        value={plan.network}
        onchange={(network) => {
          plan.input.network = network;
        }}
      />
    </div>
    <RealMoney test={plan.network !== "mainnet"} />
    <TaskStatus {model} task="operators" />
    {#if found !== null}
      {#if found.unusable !== null}
        <Notice tone="warning"><p>{found.unusable}</p></Notice>
      {:else if usable && found.needed !== null}
        <p role="status">
          <strong>{t("ssv.operators.good", { needed: found.needed, all: found.requested.length })}</strong>
        </p>
      {/if}
      {#if found.warnings.length > 0}
        <Notice tone="warning">
          <ul class="stack gap-2">
            {#each found.warnings as warning (warning)}<li>{warning}</li>{/each}
          </ul>
        </Notice>
      {/if}
      <Table
        label={t("ssv.operators.found")}
        columns={[
          t("ssv.operators.number"),
          t("ssv.operators.fee"),
          t("ssv.operators.validators"),
          t("ssv.operators.accepts"),
          t("ssv.operators.choice"),
        ]}
      >
        {#each found.found as operator (operator.number)}
          {@const { number } = operator}
          {@const isChosen = plan.chosen.includes(number)}
          <tr>
            <th scope="row" class="number">{number}</th>
            <td class="number">{operator.fee} ETH</td>
            <td class="number">{grouped(operator.validators)}</td>
            <td>{accepts(operator)}</td>
            <td>
              <Button
                small
                label={t(isChosen ? "ssv.operators.removeOf" : "ssv.operators.addOf", { number })}
                onclick={() => {
                  plan.input.operators = toggled(plan.input.operators, number);
                }}
              >
                {isChosen ? t("ssv.operators.remove") : t("ssv.operators.add")}
              </Button>
            </td>
          </tr>
        {/each}
      </Table>
      <p class="small muted">{t("ssv.operators.onlyAccounts")}</p>
    {/if}
    <Form>
      <TextField
        mono
        label={t("ssv.operators.numbers")}
        hint={settings.hasExecutionClient ? t("ssv.operators.numbersHint") : t("ssv.operators.keysHint")}
        bind:value={plan.input.operators}
      />
      {#if settings.hasExecutionClient}
        <div class="buttons">
          <Button
            submits
            disabled={model.busy || plan.chosen.length === 0}
            onclick={() => {
              find(plan.chosen);
            }}
          >
            {t("ssv.operators.check")}
          </Button>
          <Button
            disabled={model.busy}
            onclick={() => {
              find([]);
            }}
          >
            {t("ssv.operators.list")}
          </Button>
        </div>
      {/if}
    </Form>
    {#if own === null}
      <p>{t("ssvSeat.among")} <a href={href({ name: "ssv-operator" })}>{t("ssvSeat.title")}</a></p>
    {:else if plan.chosen.includes(own)}
      <p>{t("ssvSeat.mustAdmit")} <a href={href({ name: "ssv-operator" })}>{t("ssvSeat.own")}</a></p>
    {:else}
      <div>
        <Button
          onclick={() => {
            plan.input.operators = toggled(plan.input.operators, own);
          }}
        >
          {t("ssvSeat.addOwn", { number: own })}
        </Button>
      </div>
    {/if}
    <WebLink url={SSV_PAGES[plan.network].explorer} label={t("ssv.operators.explorer")} />
  </div>
</Card>
{#if settings.hasExecutionClient}<Folds><ExecutionClient {settings} /></Folds>{/if}
