<script lang="ts">
  import type { Forming } from "$api";

  import Button from "../../components/Button.svelte";
  import Moment from "../../components/Moment.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { FormingModel } from "../../model/forming.svelte";
  import { setupOf } from "../../model/setup";
  import OldSigner from "../existing/OldSigner.svelte";
  import { screenAfter } from "../setup/path";
  import { lidoOf } from "./plan";

  /** Announces that the key ceremony has created the cluster, and says what comes next. */
  let { forming, model }: { forming: Forming; model: FormingModel } = $props();

  const app = useApp();
  const { ownComputers } = app;
  const formed = $derived(forming.formed);

  /** Whether the cluster took over existing validators by splitting their keys. */
  const isSplit = $derived(forming.plan.split.length > 0);
  const nextStepText = $derived.by(() => {
    if (isSplit) return ownComputers.t("split.formedNext");
    if (forming.plan.shared !== undefined) return t("shared.formedNext");
    return lidoOf(forming.plan.withdrawal_address) === undefined ? ownComputers.t("formed.next") : t("lido.formedNext");
  });

  /**
   * Closes the setup screen. For the node's first cluster, the guided setup continues. Any other cluster opens on its
   * home screen, which lists the remaining tasks.
   */
  async function continueToCluster(cluster: string): Promise<void> {
    const isFirst = app.node.view?.clusters.every(({ id }) => id === cluster) === true;
    const setup = setupOf(app.node.view);
    const isGuided = isFirst && setup !== null && (setup.guided || isSplit) && formed?.restart_needed === false;
    if (isGuided && isSplit) model.splitCluster = cluster;
    await model.act("leave_forming", { confirmed: false });
    app.router.go(isGuided ? screenAfter("keys", app) : { name: "cluster", cluster });
  }
</script>

<!-- After a split, the organizer (seat 1) still has the full key in their old validator client. -->
{#if formed !== null}
  {const hasOldSigner = $derived(isSplit && forming.me === 1)}
  {#snippet continueButton()}
    {#if formed.restart_needed}<p>{t("imported.restart")}</p>{/if}
    <div>
      <Button kind="first" onclick={() => void continueToCluster(formed.cluster)}>{t("forming.goThere")}</Button>
    </div>
  {/snippet}
  <Moment
    compact={hasOldSigner}
    title={t("formed.title")}
    sentence={isSplit ? ownComputers.t("split.formed") : ownComputers.t("formed.text")}
  >
    {#if !hasOldSigner}<p>{nextStepText}</p>
      {@render continueButton()}{/if}
  </Moment>
  {#if hasOldSigner}<OldSigner {forming} cluster={formed.cluster} />{@render continueButton()}{/if}
{/if}
