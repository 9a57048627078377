<script lang="ts">
  import type { ClusterView, KeyGeneration, OperatorStatus } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Tag from "../../components/Tag.svelte";
  import { ago, names } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { leftToDestroy, unstoppedIn } from "../../model/key-shares";
  import { operatorName } from "../../model/words";
  import DestroyOldShares from "./DestroyOldShares.svelte";
  import LostKeyShare from "./LostKeyShare.svelte";

  /** Replaced key shares, and how many must be destroyed until the rest are worthless. */
  let {
    generations,
    cluster,
    onchange,
  }: {
    generations: readonly KeyGeneration[];
    cluster: ClusterView;
    onchange: () => void;
  } = $props();
  const { node } = useApp();
  let destroying = $state(false);
  let lost = $state<OperatorStatus | null>(null);
  const missing = $derived(
    cluster.seats.filter((seat) => generations.some((one) => unstoppedIn(one).includes(seat.number))),
  );
  const mine = $derived(generations.filter((one) => one.own === "stopped"));

  function awaited(generation: KeyGeneration): string {
    return names(cluster.seats.filter((seat) => generation.awaited.includes(seat.number)).map(operatorName));
  }
</script>

<Card title={t("oldShares.title")}>
  <div class="stack gap-4">
    {#each missing as seat (seat.number)}
      <p role="status"><strong>{t("lostShare.waits", { name: operatorName(seat) })}</strong></p>
      <div>
        <Button
          onclick={() => {
            lost = seat;
          }}
        >
          {t("lostShare.open", { name: operatorName(seat) })}
        </Button>
      </div>
    {/each}
    <p>{t("oldShares.text")}</p>
    <ul class="stack">
      {#each generations as generation (generation.cluster)}
        {@const left = leftToDestroy(generation)}
        <li>
          <p>
            {t("oldShares.replaced", { ago: ago(generation.replaced_ms, node.nowMs) })}
            <Tag tone={left === 0 ? "ok" : "warning"}>{left === 0 ? t("oldShares.dead") : t("oldShares.alive")}</Tag>
          </p>
          <p>
            {t("oldShares.count", { alive: generation.alive, needed: generation.needed })}
            {#if left > 0}{count("oldShares.left", left, { names: awaited(generation) })}{/if}
          </p>
          {#if generation.own === "destroyed"}<p class="muted">{t("oldShares.yoursDestroyed")}</p>{/if}
        </li>
      {/each}
    </ul>
    {#if mine.length > 0}
      <div>
        <Button
          onclick={() => {
            destroying = true;
          }}
        >
          {t("oldShares.destroy")}
        </Button>
      </div>
    {/if}
    <p class="small muted">{t("oldShares.words")}</p>
  </div>
</Card>
{#if destroying}
  <DestroyOldShares
    generations={mine}
    cluster={cluster.id}
    {onchange}
    onclose={() => {
      destroying = false;
    }}
  />
{/if}
{#if lost !== null}
  <LostKeyShare
    operator={lost}
    cluster={cluster.id}
    {onchange}
    onclose={() => {
      lost = null;
    }}
  />
{/if}

<style>
  p {
    max-width: 46rem;
  }
</style>
