<script lang="ts">
  import Head from "../components/Head.svelte";
  import { t } from "../lib/messages";
  import { href } from "../lib/router";
  import { useApp } from "../model/app.svelte";
  import { hasPage } from "../model/features";
  import { homeCluster, isOnlyOperator, ownPart, listsAllDuties } from "../model/own-part";
  import { accountPageOf } from "../model/paid-fees";
  import { clusterOf, needsCluster } from "../shell/places";
  import Hired from "./cluster/Hired.svelte";
  import RestoreBackup from "./import/RestoreBackup.svelte";
  import ImportCharon from "./import/ImportCharon.svelte";
  import Charter from "./charter/Charter.svelte";
  import Cluster from "./cluster/Cluster.svelte";
  import Clusters from "./Clusters.svelte";
  import Committee from "./committee/Committee.svelte";
  import CommitteePlan from "./committee/CommitteePlan.svelte";
  import Diversity from "./diversity/Diversity.svelte";
  import Drills from "./drills/Drills.svelte";
  import AllDuties from "./duties/AllDuties.svelte";
  import Compared from "./duties/Compared.svelte";
  import Duties from "./duties/Duties.svelte";
  import Existing from "./existing/Existing.svelte";
  import Exit from "./exit/Exit.svelte";
  import Account from "./fees/Account.svelte";
  import FindAccount from "./fees/FindAccount.svelte";
  import Definition from "./forming/Definition.svelte";
  import Forming from "./forming/Forming.svelte";
  import Join from "./forming/Join.svelte";
  import NewPlan from "./forming/NewPlan.svelte";
  import General from "./General.svelte";
  import Glossary from "./glossary/Glossary.svelte";
  import Health from "./health/Health.svelte";
  import Hire from "./hire/Hire.svelte";
  import Register from "./hire/Register.svelte";
  import Resume from "./hire/Resume.svelte";
  import ChangeKeys from "./keys/ChangeKeys.svelte";
  import Custody from "./keys/Custody.svelte";
  import Keys from "./keys/Keys.svelte";
  import Addresses from "./manage/Addresses.svelte";
  import FeeRecipient from "./manage/FeeRecipient.svelte";
  import Logs from "./logs/Logs.svelte";
  import NoCluster from "./NoCluster.svelte";
  import NotFound from "./NotFound.svelte";
  import Operators from "./operators/Operators.svelte";
  import Ready from "./ready/Ready.svelte";
  import Report from "./report/Report.svelte";
  import NodePlace from "./server/NodePlace.svelte";
  import Server from "./server/Server.svelte";
  import Settings from "./Settings.svelte";
  import { asksPlace } from "./setup/path";
  import SeatPlan from "./setup/SeatPlan.svelte";
  import Setup from "./setup/Setup.svelte";
  import Start from "./setup/Start.svelte";
  import StartName from "./setup/StartName.svelte";
  import Welcome from "./setup/Welcome.svelte";
  import Funding from "./shared/Funding.svelte";
  import Slashing from "./slashing/Slashing.svelte";
  import SplitKey from "./split-key/SplitKey.svelte";
  import { operatorOf } from "./ssv/choice";
  import OperatorHome from "./ssv/OperatorHome.svelte";
  import SsvOperator from "./ssv/SsvOperator.svelte";
  import Stake from "./stake/Stake.svelte";
  import Earnings from "./validators/Earnings.svelte";
  import Validators from "./validators/Validators.svelte";

  /**
   * Chooses the screen for the current route. The first branch that matches wins. A `{#key}` block recreates its
   * screen, and so resets its state, when the screen's subject changes.
   */
  const app = useApp();
  const route = $derived(app.router.route);
  const { node } = app;

  /** The cluster ID in the URL, if there is one. */
  const requestedId = $derived(clusterOf(route));
  /** On Home, the user's only cluster, which is shown instead of the overview. */
  const onlyCluster = $derived(route.name === "home" ? homeCluster(node.view) : undefined);
  /** The user's SSV balances, from which professional operators are paid. */
  const paidFees = $derived(node.view?.node.paid_fees ?? []);
  const cluster = $derived(needsCluster(route) ? node.chosen(requestedId) : (onlyCluster ?? null));
  /** Set if this page of an SSV committee needs the owner's wallet, so that their account's page is shown instead. */
  const accountPage = $derived(accountPageOf(node.view, cluster?.id, route.name));
</script>

{#snippet operatorLink()}
  {#if operatorOf(node.view) !== null}
    <p class="operator"><a href={href({ name: "ssv-operator" })}>{t("ssvSeat.own")}</a></p>
  {/if}
{/snippet}

{#if asksPlace(app)}
  <NodePlace />
{:else if accountPage !== null}
  {#key accountPage.account}<Account {...accountPage} {cluster} />{/key}
{:else if cluster !== null && !hasPage(cluster, route.name)}
  <Head title={cluster.name} sentence={t("cluster.lacksPage")} />
  {@render operatorLink()}
{:else if route.name === "duties" && requestedId === null && listsAllDuties(node.view)}
  <AllDuties {route} />
{:else if route.name === "compared" && !node.isAwaited(requestedId)}
  <Compared cluster={cluster?.id ?? null} />
{:else if (route.name === "keys" || route.name === "shares") && (!node.isAwaited(requestedId) || node.leftOut(requestedId) !== null)}
  <!-- A cluster that failed to start still has key shares, which the user can back up. -->
  {#key cluster?.id ?? requestedId}<Keys cluster={cluster?.id ?? requestedId} page={route.name} />{/key}
{:else if cluster !== null}
  {#key cluster.id}
    {#if route.name === "duties"}
      <Duties {route} {cluster} />
    {:else if route.name === "charter"}
      <Charter {cluster} />
    {:else if route.name === "operators"}
      <Operators {cluster} opened={route.operator} />
    {:else if route.name === "change-keys"}
      <ChangeKeys {cluster} asked={route.operator} />
    {:else if route.name === "request"}
      {#key route.operator}<Join link={null} request={{ cluster: cluster.id, operator: route.operator ?? 0 }} />{/key}
    {:else if route.name === "earnings"}
      <Earnings {cluster} />
    {:else if route.name === "manage"}
      <Head title={t("feeRecipient.title")} />
      <FeeRecipient {cluster} />
    {:else if route.name === "addresses"}
      <Head title={t("addresses.title")} sentence={cluster.name} />
      <Addresses {cluster} />
    {:else if route.name === "slashing"}
      <Slashing cluster={cluster.id} />
    {:else if route.name === "split-key"}
      <SplitKey {cluster} />
    {:else if route.name === "deposit"}
      <Funding {cluster} />
    {:else if route.name === "exit"}
      <Exit {cluster} />
    {:else if route.name === "diversity"}
      <Diversity {cluster} />
    {:else if route.name === "drills"}
      <Drills {cluster} />
    {:else}
      <Cluster {cluster} />
    {/if}
  {/key}
{:else if needsCluster(route)}
  <NoCluster asked={requestedId} />
{:else if route.name === "home" && app.committee.unfinished !== null && !node.hasClusters}
  <Welcome />
{:else if (route.name === "home" || route.name === "clusters") && isOnlyOperator(node.view)}
  {const operator = $derived(operatorOf(node.view))}
  {#if operator !== null && (operator.number !== null || ownPart(node.view).kind !== "unregistered")}<OperatorHome
      {operator}
    />{:else}
    <SsvOperator />
    <!-- The operator key may just be left over from a canceled plan, so offer to join or start a cluster too. -->
    <p class="operator row">
      <a href={href({ name: "join", link: null })}>{t("clusters.join")}</a>
      <a href={href({ name: "start", question: "what" })}>{t("clusters.start")}</a>
    </p>
  {/if}
{:else if route.name === "home" && paidFees.length > 0 && !node.hasClusters && app.newCluster.unfinished === null}
  <Hired groups={paidFees} />
{:else if route.name === "home" || route.name === "clusters"}
  <Clusters />
  {@render operatorLink()}
{:else if route.name === "health"}
  <Health cluster={route.cluster} />
{:else if route.name === "settings"}
  <Settings {route} />
{:else if route.name === "start"}
  {#if route.question === "you"}
    <StartName />
  {:else if route.question === "who"}
    <SeatPlan />
  {:else}
    <Start question={route.question} />
  {/if}
{:else if route.name === "setup"}
  <Setup step={route.step} />
{:else if route.name === "bring-back"}
  <RestoreBackup />
{:else if route.name === "move-in"}
  <ImportCharon />
{:else if route.name === "join"}
  {#key route.link}<Join link={route.link} />{/key}
{:else if route.name === "plan"}
  <NewPlan />
{:else if route.name === "existing"}
  {#key route.validator}<Existing {route} />{/key}
{:else if route.name === "definition"}
  <Definition />
{:else if route.name === "forming"}
  <Forming />
{:else if route.name === "committee-plan"}
  <CommitteePlan />
{:else if route.name === "committee"}
  <Committee />
{:else if route.name === "ssv"}
  <Resume page={route.page} />
{:else if route.name === "hire"}
  <Hire {route} />
{:else if route.name === "register"}
  <Register />
{:else if route.name === "fees"}
  {#key route.account}
    {#if route.account === null}<FindAccount {route} />{:else}<Account account={route.account} page={route.page} />{/if}
  {/key}
{:else if route.name === "ssv-operator"}
  <SsvOperator />
{:else if route.name === "about"}
  <General />
{:else if route.name === "logs"}
  {#key route.slot}<Logs about={route.slot} />{/key}
{:else if route.name === "server"}
  <Server />
{:else if route.name === "ready"}
  <Ready />
{:else if route.name === "report"}
  <Report />
{:else if route.name === "glossary"}
  <Glossary />
{:else if route.name === "key-shares"}
  <Custody />
{:else if route.name === "validators"}
  {#key route}<Validators cluster={route.cluster} find={route.find} />{/key}
{:else if route.name === "stake"}
  {#key route.validator}<Stake validator={route.validator} />{/key}
{:else}
  <NotFound path={route.path} />
{/if}

<style>
  .operator {
    margin-top: var(--space-3);
  }
</style>
