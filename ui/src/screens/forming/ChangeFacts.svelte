<script lang="ts">
  import type { ClusterChangeView, Forming } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import { count, t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import type { FormingModel } from "../../model/forming.svelte";
  import { changedCluster } from "../../model/key-shares";

  /** Change of an existing cluster: its effect, and what follows the ceremony. */
  let { change, forming, model }: { change: ClusterChangeView; forming: Forming; model: FormingModel } = $props();
  const app = useApp();
  const formed = $derived(forming.formed);
  const leaving = $derived(change.leaving.join(", "));
  const own = $derived(app.node.view?.clusters ?? []);

  async function close(): Promise<void> {
    await model.act("leave_forming", { confirmed: false });
    app.router.go({ name: "home" });
  }
</script>

{#if formed === null}
  <Card title={t("keyChange.title")}>
    <div class="stack">
      {#if change.effect.length > 0}<p><strong>{change.effect.join(" ")}</strong></p>
      {:else if change.leaving.length > 0}<p>{count("keyChange.leaving", change.leaving.length, { numbers: leaving })}</p>{/if}
      <p>{change.is_newcomer ? t("keyChange.newcomer") : t("keyChange.continues")}</p>
      {#if change.shares_to_destroy > 0}<p>{count("keyChange.destroy", change.shares_to_destroy)}</p>{/if}
    </div>
  </Card>
{:else}
  <Card title={t("keyChange.formed")}>
    <div class="stack">
      <p role="status">{change.is_newcomer && formed.restart_needed ? t("imported.restart") : t("keyChange.switches")}</p>
      <p>{t("keyChange.backup")} <a href={href({ name: "keys", cluster: changedCluster(change.cluster, formed.cluster, own) })}>{t("formed.backupGo")}</a></p>
      <div><Button kind="first" onclick={() => void close()}>{t("formed.done")}</Button></div>
    </div>
  </Card>
{/if}

<style>
  p {
    max-width: 46rem;
  }
</style>
