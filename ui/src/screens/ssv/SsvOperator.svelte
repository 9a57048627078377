<script lang="ts">
  import { SSV_PAGES } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Disclosure from "../../components/Disclosure.svelte";
  import Facts, { type Fact } from "../../components/Facts.svelte";
  import Head from "../../components/Head.svelte";
  import Notice from "../../components/Notice.svelte";
  import WebLink from "../../components/WebLink.svelte";
  import { count, t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { isOnlyOperator, partialOperator } from "../../model/own-part";
  import { followSettings } from "../../model/settings.svelte";
  import ExecutionClient from "../node/ExecutionClient.svelte";
  import ListSetting from "../node/ListSetting.svelte";
  import { numbersIn, operatorOf, ssvNetwork, toggled } from "./choice";
  import Committees from "./Committees.svelte";
  import OperatorChanges from "./OperatorChanges.svelte";
  import OperatorFigures from "./OperatorFigures.svelte";
  import OperatorKey from "./OperatorKey.svelte";
  import OperatorMonths from "./OperatorMonths.svelte";
  import { SsvPlan } from "./plan.svelte";

  /**
   * The screen for running this node as an SSV operator. It leads through creating a key and registering it, and then
   * shows the operator's state and settings. `operator.number` is its ID, which is `null` until it's registered.
   */
  const app = useApp();
  const settings = followSettings(app);
  const plan = new SsvPlan(app);
  const operator = $derived(operatorOf(app.node.view));
  /** Set if the node couldn't start the operator. */
  const startFailure = $derived(app.node.view?.left_out.find(({ folder }) => folder.endsWith("ssv-operator")));
  const { record, liquidated = 0 } = $derived(partialOperator(app.node.view));
  /** The steps that remain before a new key can be used, as sentences from the node. */
  let remainingSteps = $state<string[]>([]);
  /** The address at which this operator listens for key ceremonies. `null` if that's turned off. */
  const ceremonyAddress = $derived(settings.reply?.settings.ssv_ceremonies ?? null);

  const facts = $derived.by((): Fact[] => {
    if (operator === null) return [];
    const { owner, terms } = operator;
    return [
      ...(terms === null
        ? []
        : [
            { term: t("ssv.operators.fee"), value: `${terms.yearly_fee} ETH` },
            {
              term: t("ssv.operators.accepts"),
              value: terms.is_private ? t("ssv.operators.admitted") : t("ssv.operators.everyone"),
            },
          ]),
      ...(owner === null ? [] : [{ term: t("ssvSeat.owner"), value: owner, mono: true, copy: owner }]),
    ];
  });

  /** Opens the wizard for new SSV validators, with this node's operator already selected. */
  function runValidator(number: number): void {
    if (!numbersIn(plan.input.operators).includes(number)) plan.input.operators = toggled(plan.input.operators, number);

    // Prefill this operator's ceremony server. If it listens on all interfaces, reach it over loopback.
    if (ceremonyAddress !== null && plan.server(number) === "")
      plan.setServer(number, ceremonyAddress.replace(/^0\.0\.0\.0:/, "127.0.0.1:"));
    app.router.go({ name: "hire", way: "create", question: "operators" });
  }
</script>

<Head
  answers={operator !== null}
  title={operator === null ? t("ssvSeat.title") : t("ssvSeat.own")}
  sentence={operator?.sentence ?? t("ssvSeat.sentence")}
/>
<div class="stack gap-5">
  {#if startFailure !== undefined}<Notice tone="error">
      <p>{t("paused.reason", { reason: startFailure.reason })}</p>
    </Notice>{/if}
  {#each remainingSteps as step (step)}<Notice tone="warning"><p>{step}</p></Notice>{/each}
  {#if operator === null}
    {#if app.node.view?.beacons.length === 0}
      <p>{t("beacons.none")} <a href={href({ name: "setup", step: "clients" })}>{t("checks.fixBeacon")}</a></p>
    {/if}
    {#if settings.hasExecutionClient}<OperatorKey
        onsaved={(steps) => {
          remainingSteps = steps;
        }}
      />{:else if settings.reply !== null}<ExecutionClient {settings} />{/if}
  {:else}
    {const { number, problem, unusable } = $derived(operator)}
    {#if number !== null}
      <OperatorFigures {operator} />
      <!-- On a node that only runs an operator, Home already lists the committees. -->
      {#if !isOnlyOperator(app.node.view)}<Committees />{/if}
    {/if}
    {#if liquidated > 0}<p>{count("ssvHome.liquidated", liquidated)}</p>{/if}
    {#if problem !== null}<Notice tone="error"><p>{t("paused.reason", { reason: problem })}</p></Notice>{/if}
    {#if unusable > 0}<Notice tone="warning"><p>{count("ssvSeat.unusable", unusable)}</p></Notice>{/if}
    {#if number !== null}
      <Card quiet>
        <div class="stack gap-4">
          <Facts {facts} />
          <div>
            <Button
              onclick={() => {
                runValidator(number);
              }}
            >
              {t("ssvSeat.run")}
            </Button>
          </div>
        </div>
      </Card>
    {/if}
    <!-- If the node can't read SSV's registry, it can't tell whether its key is registered, so it doesn't offer to
    register. -->
    {#if number !== null || problem === null}
      {#key number}<OperatorChanges isRegistered={number !== null} />{/key}
    {/if}
    {#if record !== undefined && record.months.length > 0}
      <Disclosure title={t("ssvHome.report")}><OperatorMonths months={record.months} /></Disclosure>
    {/if}
    {#if number !== null}
      <Disclosure title={t("ssvSeat.name")}>
        <p>{t("ssvSeat.nameText", { number })}</p>
        <WebLink url={SSV_PAGES[ssvNetwork(app.node.view?.network?.name ?? null)].app} label={t("ssvSeat.nameLink")} />
      </Disclosure>
    {/if}
    <Disclosure title={t("ssvSeat.ports")}>
      <div class="stack gap-4">
        <p>{t("ssvSeat.portsText")}</p>
        <ListSetting
          {settings}
          label={t("ssvSeat.ceremonies")}
          hint={t("ssvSeat.ceremoniesHint")}
          kept={ceremonyAddress === null ? [] : [ceremonyAddress]}
          off={t("obolApi.turnOff")}
          save={(addresses) => settings.change({ ssv_ceremonies: addresses.join(" ") })}
        />
      </div>
    </Disclosure>
    <p><a href={href({ name: "keys", cluster: null })}>{t("ssvSeat.backup")}</a></p>
  {/if}
</div>
