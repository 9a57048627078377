<script lang="ts">
  import { untrack, type Snippet } from "svelte";
  import type { SsvOperator, SsvOrder } from "$api";

  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Folds from "../../components/Folds.svelte";
  import Form from "../../components/Form.svelte";
  import Segmented from "../../components/Segmented.svelte";
  import Table from "../../components/Table.svelte";
  import TextField from "../../components/TextField.svelte";
  import WebLink from "../../components/WebLink.svelte";
  import { dayText, grouped } from "../../lib/format";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import type { SettingsModel } from "../../model/settings.svelte";
  import { numberedName, SsvDirectory } from "../../model/ssv-directory.svelte";
  import type { SsvModel } from "../../model/ssv.svelte";
  import ExecutionClient from "../node/ExecutionClient.svelte";
  import RealMoney from "../RealMoney.svelte";
  import { knownParts, operatorOf, toggled } from "../ssv/choice";
  import ChoiceButton from "../ssv/ChoiceButton.svelte";
  import DirectoryList from "../ssv/DirectoryList.svelte";
  import NetworkField from "../ssv/NetworkField.svelte";
  import type { SsvPlan } from "../ssv/plan.svelte";
  import Suggest from "../ssv/Suggest.svelte";
  import TaskStatus from "../ssv/TaskStatus.svelte";
  import ChoiceVerdict from "./ChoiceVerdict.svelte";

  /**
   * The step in which the user chooses SSV operators, by ID or from the directory. It shows their fees, and what could
   * take several of them offline at once. `children` is the button that goes to the next step.
   */
  let {
    plan,
    model,
    settings,
    children,
  }: { plan: SsvPlan; model: SsvModel; settings: SettingsModel; children: Snippet } = $props();
  const found = $derived(model.reply?.operators ?? null);
  const app = useApp();
  const { node } = app;
  /** The ID of the SSV operator that this node runs, if it runs one. */
  const ownOperatorId = $derived(operatorOf(node.view)?.number ?? null);
  let hasTriedInitialLookup = false;
  let search = $state("");
  let order = $state<SsvOrder>("record");
  // The parent never replaces `model`, so it's safe to capture its initial value.
  // svelte-ignore state_referenced_locally
  const directory = new SsvDirectory(app, model, () => ({ network: plan.network, search, order }));
  const directoryServer = $derived(directory.reply?.server ?? null);
  const loadDirectory = (): void => void model.start(plan.network, { kind: "load_directory" });

  /** Looks up these operators on chain. An empty list asks for the operators with the most validators. */
  const lookUpOperators = (numbers: number[]): void =>
    void model.start(plan.network, { kind: "operators", numbers, known: knownParts(node.view, numbers) });
  const describeAdmission = (operator: SsvOperator): string =>
    operator.private ? t("ssv.operators.admitted") : t("ssv.operators.everyone");

  // Look up operators once when the page opens: those already chosen, or the largest ones if there's no directory to
  // choose from.
  $effect(() => {
    if (!settings.hasExecutionClient || directory.reply === null) return;
    untrack(() => {
      const isNeeded = plan.chosen.length > 0 || !directory.isLoaded;
      if (isNeeded && !hasTriedInitialLookup && found === null && !model.busy) lookUpOperators(plan.chosen);
      hasTriedInitialLookup = true;
    });
  });
</script>

{#snippet typedChoice()}
  <Form>
    <TextField
      required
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
            lookUpOperators(plan.chosen);
          }}
        >
          {t("ssv.operators.check")}
        </Button>
        {#if !directory.isLoaded}
          <Button
            disabled={model.busy}
            onclick={() => {
              lookUpOperators([]);
            }}
          >
            {t("ssv.operators.list")}
          </Button>
        {/if}
      </div>
    {/if}
  </Form>
{/snippet}

<div class="stack">
  <p>{t("ssv.operators.text")}</p>
  <div class="row">
    <NetworkField {plan} />
    {#if directory.isLoaded && settings.hasExecutionClient}
      <div class="row">
        <strong>{t("ssv.suggest.seats")}</strong>
        <Segmented
          legend={t("ssv.suggest.seats")}
          options={["4", "7", "10", "13"].map((value) => ({ value, label: value }))}
          value={plan.input.seats}
          onchange={(seats) => {
            plan.input.seats = seats;
          }}
        />
        <Suggest {plan} {model} />
      </div>
    {:else if !directory.isLoaded && directoryServer !== null}
      <Button disabled={model.busy} onclick={loadDirectory}>{t("ssv.directory.load")}</Button>
    {/if}
  </div>
  {#if directory.isLoaded}
    <p class="small muted">{settings.hasExecutionClient ? t("ssv.suggest.text") : t("ssv.suggest.noChain")}</p>
  {:else if directoryServer !== null}
    <p class="small muted">{t("ssv.directory.consent", { server: directoryServer })}</p>
  {/if}
  {#if settings.reply !== null}{@render typedChoice()}{/if}
  <RealMoney test={plan.network !== "mainnet"} />
  <TaskStatus {model} task="operators" />
  <ErrorCard error={directory.error} />
  {#if found !== null && found.requested.join() === plan.chosen.join()}<ChoiceVerdict {found} />{/if}
  <div class="sticks">{@render children()}</div>
</div>
<div class="stack">
  {#if settings.reply !== null && !settings.hasExecutionClient}<ExecutionClient {settings} />{/if}
  {#if found !== null && (found.requested.length > 0 || !directory.isLoaded)}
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
        {const { number } = $derived(operator)}
        <tr>
          <th scope="row">{numberedName(number, operator.name)}</th>
          <td class="number">{operator.fee} ETH</td>
          <td class="number">{grouped(operator.validators)}</td>
          <td>{describeAdmission(operator)}</td>
          <td><ChoiceButton {plan} {number} /></td>
        </tr>
      {/each}
    </Table>
    <p class="small muted">{t("ssv.operators.onlyAccounts")}</p>
  {/if}
  {#if ownOperatorId === null}
    <p>{t("ssvSeat.among")} <a href={href({ name: "ssv-operator" })}>{t("ssvSeat.title")}</a></p>
  {:else if plan.chosen.includes(ownOperatorId)}
    <p>{t("ssvSeat.mustAdmit")} <a href={href({ name: "ssv-operator" })}>{t("ssvSeat.own")}</a></p>
  {:else}
    <div>
      <Button
        onclick={() => {
          plan.input.operators = toggled(plan.input.operators, ownOperatorId);
        }}
      >
        {t("ssvSeat.addOwn", { number: ownOperatorId })}
      </Button>
    </div>
  {/if}
  {#if directory.reply !== null && directory.reply.loaded_ms !== null}
    <DirectoryList {plan} reply={directory.reply} bind:search bind:order />
    <div class="row">
      <span class="small muted">{t("ssv.directory.loaded", { day: dayText(directory.reply.loaded_ms) })}</span>
      <Button small disabled={model.busy} onclick={loadDirectory}>{t("ssv.directory.again")}</Button>
    </div>
  {/if}
  <WebLink url={plan.pages.explorer} label={t("ssv.operators.explorer")} />
</div>
{#if settings.hasExecutionClient}<Folds><ExecutionClient {settings} /></Folds>{/if}
