<script lang="ts">
  import type { Forming } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Flame from "../../components/Flame.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { FormingModel } from "../../model/forming.svelte";
  import { setupOf } from "../../model/setup";
  import OldSigner from "../existing/OldSigner.svelte";
  import { screenAfter } from "../setup/path";
  import { lidoOf, splitOf } from "./plan";

  /** Created cluster. The guided setup continues with the first one. Any other has its tasks on its home page. */
  let { forming, model }: { forming: Forming; model: FormingModel } = $props();
  const app = useApp();
  const formed = $derived(forming.formed);
  const isSplit = $derived(splitOf(forming.plan).length > 0);

  /** Ends the lobby. */
  async function open(cluster: string): Promise<void> {
    const isFirst = app.node.view?.clusters.every(({ id }) => id === cluster) === true;
    const isGuided = isFirst && setupOf(app.node.view)?.guided === true && formed?.restart_needed === false;
    await model.act("leave_forming", { confirmed: false });
    app.router.go(isGuided ? screenAfter("keys", app) : { name: "cluster", cluster });
  }
</script>

{#if formed !== null}
  <Card title={t("formed.title")}>
    <div class="stack gap-4">
      <div class="created">
        <Flame flame="lit" size={48} />
        <p>{isSplit ? t("split.formed") : t("formed.text")}</p>
      </div>
      {#if isSplit && forming.me === 1}
        <OldSigner {forming} cluster={formed.cluster} />
      {:else}
        <p>
          {isSplit
            ? t("split.formedNext")
            : lidoOf(forming.plan.withdrawal_address) === undefined
              ? t("formed.next")
              : t("lido.formedNext")}
        </p>
      {/if}
      {#if formed.restart_needed}<p>{t("imported.restart")}</p>{/if}
      <div>
        <Button kind="first" onclick={() => void open(formed.cluster)}>{t("forming.goThere")}</Button>
      </div>
    </div>
  </Card>
{/if}

<style>
  .created {
    display: flex;
    gap: var(--space-4);
    align-items: center;
    font-size: var(--size-3);
  }
</style>
