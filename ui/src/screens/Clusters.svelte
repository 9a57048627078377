<script lang="ts">
  import Button from "../components/Button.svelte";
  import Flame from "../components/Flame.svelte";
  import Head from "../components/Head.svelte";
  import { count, t } from "../lib/messages";
  import { href } from "../lib/router";
  import { useApp } from "../model/app.svelte";
  import { percent } from "../model/chart";
  import { withoutCustomers } from "../model/own-part";
  import { clusterStage } from "../model/words";
  import { operatorsSentence } from "../model/words";
  import Banner from "./cluster/Banner.svelte";
  import NoCluster from "./NoCluster.svelte";
  import Welcome from "./setup/Welcome.svelte";
  import { ownShare } from "./shared/words";

  /**
   * An overview with one card per cluster, including those that failed to start. A node without any clusters gets the
   * welcome screen instead.
   */
  const app = useApp();
  const { node } = app;

  /** The user's own clusters, without those that they operate for customers. `null` until the node has reported. */
  const clusters = $derived(node.view === null ? null : withoutCustomers(node.view));
  /** Clusters that are in the data directory, but that the node isn't running. */
  const failedClusters = $derived(node.view?.left_out ?? []);
</script>

{#if clusters === null || (failedClusters.length === 0 && node.isAwaited(null))}
  <NoCluster asked={null} />
{:else if clusters.length === 0 && failedClusters.length === 0}
  <Welcome />
{:else}
  <Head title={t("clusters.title")}>
    <div class="buttons gap-2">
      <Button
        onclick={() => {
          app.router.go({ name: "join", link: null });
        }}
      >
        {t("clusters.join")}
      </Button>
      <Button
        onclick={() => {
          app.router.go({ name: "start", question: "what" });
        }}
      >
        {t("clusters.start")}
      </Button>
      <Button
        onclick={() => {
          app.router.go({ name: "fees", account: null });
        }}
      >
        {t("fees.ofSsv")}
      </Button>
    </div>
  </Head>
  <Banner cluster={null}>
    <ul class="columns">
      {#each clusters as cluster (cluster.id)}
        {const { flame, tasks } = $derived(app.verdict(cluster.id))}
        {const { earnings, effectiveness } = $derived(cluster)}
        <li>
          <Flame {flame} size={44} />
          <div>
            <h2><a href={href({ name: "cluster", cluster: cluster.id })}>{cluster.name}</a></h2>
            {#if !node.stale}
              <p class="sentence">
                {tasks.find((task) => task.cluster === cluster.id)?.text ?? operatorsSentence(cluster)}
              </p>
            {/if}
            <p>{cluster.shared === undefined ? earnings.headline : ownShare(cluster.shared)}</p>
            {#if effectiveness.day !== null}<p>
                {percent(effectiveness.day)}
                {t("effect.doneIn", { period: t("effect.day") })}
              </p>{/if}
            <p class="muted small">{count("validators", cluster.validators)} · {clusterStage(cluster.stage)}</p>
          </div>
        </li>
      {/each}
      {#each failedClusters as { folder, reason, cluster } (folder)}
        <li>
          <Flame flame="dark" size={44} />
          <div>
            <h2>{folder}</h2>
            <p class="sentence">{t("clusters.failed")}</p>
            <p class="muted">{reason}.</p>
            <p>
              <a href={href({ name: "health", cluster: null })}>{t("paused.see")}</a> ·
              {#if typeof cluster === "string"}
                <a href={href({ name: "keys", cluster })}>{t("steps.backup")}</a>
              {:else}
                <a href={href({ name: "bring-back" })}>{t("restoreBackup.title")}</a>
              {/if}
            </p>
          </div>
        </li>
      {/each}
    </ul>
  </Banner>
{/if}

<style>
  li {
    position: relative;
    display: flex;
    gap: var(--space-5);
    padding: var(--space-5);
    border: 1px solid var(--border);
    border-radius: var(--radius-card);
    background: var(--surface);
    --behind: var(--surface);
    transition: border-color var(--motion);
  }
  li:hover {
    border-color: var(--border-strong);
  }
  li > div {
    display: grid;
    gap: var(--space-1);
    min-width: 0;
  }
  h2 a {
    color: var(--text);
    text-decoration: none;
  }
  /* The link covers the whole card. */
  h2 a::after {
    content: "";
    position: absolute;
    inset: 0;
    border-radius: var(--radius-card);
  }
  h2 a:focus-visible {
    outline: none;
  }
  h2 a:focus-visible::after {
    outline: 2px solid var(--focus);
    outline-offset: 2px;
  }
  .sentence {
    font-weight: 600;
  }
</style>
