<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Head from "../../components/Head.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { t } from "../../lib/messages";
  import type { Route } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { routeOfStep, setupOf } from "../../model/setup";
  import Deposited from "../deposit/Deposited.svelte";
  import QueueProgress from "../deposit/QueueProgress.svelte";
  import Funding from "../shared/Funding.svelte";
  import BackupStep from "./BackupStep.svelte";
  import BootStep from "./BootStep.svelte";
  import ClientsStep from "./ClientsStep.svelte";
  import Continue from "./Continue.svelte";
  import FirstDuty from "./FirstDuty.svelte";
  import NameStep from "./NameStep.svelte";
  import { backsUpSplit, pageOf } from "./path";
  import PhoneStep from "./PhoneStep.svelte";
  import Question from "./Question.svelte";

  /** Shows the setup step that the URL names. If `step` isn't a known page, it redirects to the node's next step. */
  let { step }: { step: string } = $props();
  const { node, router, newCluster, waitingForDuty } = useApp();
  const page = $derived(pageOf(step));
  const setup = $derived(setupOf(node.view));
  const cluster = $derived(node.cluster(setup?.cluster ?? ""));
  /**
   * The ID of the cluster that this page saw waiting in the queue. The page stays open after that cluster's validator
   * is activated, so that the user sees its first duty.
   */
  let queuedClusterId = $state("");
  /** That cluster, once it's active. */
  const activatedCluster = $derived.by(() => {
    const found = page === "deposit" ? node.cluster(queuedClusterId) : null;
    return found?.stage === "active" ? found : null;
  });

  /** Where to redirect, or `null` to stay on this page. */
  const redirect = $derived.by((): Route | null => {
    if (activatedCluster !== null) return null;
    if (step === "checks") return { name: "settings", tab: "node" };

    const isLoading =
      node.view === null || node.view.node.state.kind === "starting" || newCluster.forming === undefined;
    if (isLoading) return null;

    // A planned SSV committee has these steps on its own screen. Otherwise they're only part of a new node's guided
    // setup.
    const isClusterStep = page === "backup" || page === "deposit";
    if (isClusterStep && setup?.committee === true) return { name: "committee" };
    if (backsUpSplit({ router, node, newCluster })) return null;
    if (isClusterStep) return setup?.guided === true ? null : { name: "home" };
    if (page !== null) return null;

    const hasBegun = node.hasClusters || newCluster.unfinished !== null || setup?.committee === true;
    return hasBegun && setup?.next ? routeOfStep(setup.next, setup) : { name: "home" };
  });
  $effect(() => {
    if (redirect !== null) router.replace(redirect);
  });
  $effect(() => {
    if (cluster?.stage !== "queued") return;
    queuedClusterId = cluster.id;
    waitingForDuty.add(cluster.id);
  });
</script>

{#if activatedCluster?.strip.some(({ mark }) => mark === "done")}
  <FirstDuty operators={activatedCluster.seats.length} />
{:else if activatedCluster !== null}
  <Question title={t("firstDuty.active")} sentence={t("firstDuty.awaited")}>
    <progress aria-label={t("firstDuty.awaited")}></progress>
    <div>
      <Button
        onclick={() => {
          router.go({ name: "home" });
        }}
      >
        {t("formed.done")}
      </Button>
    </div>
  </Question>
{:else if page === "name"}
  <NameStep />
{:else if page === "clients"}
  <ClientsStep />
{:else if page === "boot"}
  <BootStep />
{:else if page === "phone"}
  <PhoneStep />
{:else if page === "backup" && cluster !== null}
  {#key cluster.id}<BackupStep cluster={cluster.id} />{/key}
{:else if page === "deposit" && cluster?.shared?.step === "staking"}
  <Deposited figure={undefined}>
    {#if cluster.deposit.queue !== null}<QueueProgress queue={cluster.deposit.queue} />{/if}
  </Deposited>
  <div><Continue step="deposit" /></div>
{:else if page === "deposit" && cluster !== null}
  {#key cluster.id}<Funding {cluster} />{/key}
  {#if cluster.deposit.step.kind === "complete" && cluster.shared === undefined}<div>
      <Continue step="deposit" />
    </div>{/if}
{:else}
  <Head title={t("setup.title")} sentence={page === null ? undefined : t("setup.needsCluster")} />
  <Skeleton />
{/if}

<style>
  progress {
    width: 100%;
  }
  div {
    margin-top: var(--space-4);
  }
</style>
