<script lang="ts">
  import type { ClusterView, KeyGeneration, OperatorStatus } from "$api";

  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import Tag from "../../components/Tag.svelte";
  import { ago, names } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { leftToDestroy } from "../../model/key-shares";
  import { operatorName } from "../../model/words";
  import DestroyOldShares from "./DestroyOldShares.svelte";
  import LostKeyShare from "./LostKeyShare.svelte";

  /**
   * Lists the sets of key shares (`generations`) that cluster changes have replaced. An old set can still sign until
   * fewer than the threshold of its shares remain, so this shows how many more must be destroyed.
   */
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
  let showsDestroyDialog = $state(false);
  /** The operator whose old key share the user is about to declare lost. */
  let lostOperator = $state<OperatorStatus | null>(null);
  /** Operators who haven't stopped using an old key share, and so are holding up the new ones. */
  const blockingOperators = $derived(
    cluster.seats.filter((seat) => generations.some((old) => old.unstopped.includes(seat.number))),
  );
  /** The generations in which this operator's key share is no longer used, but hasn't been destroyed. */
  const destroyable = $derived(generations.filter((old) => old.own === "stopped"));

  /** The names of the operators who haven't destroyed their key share of this generation. */
  function awaitedNames(generation: KeyGeneration): string {
    return names(cluster.seats.filter((seat) => generation.awaited.includes(seat.number)).map(operatorName));
  }
</script>

<Card title={t("oldShares.title")}>
  <div class="stack gap-4">
    {#each blockingOperators as seat (seat.number)}
      <p role="status"><strong>{t("lostShare.waits", { name: operatorName(seat) })}</strong></p>
      <div>
        <Button
          onclick={() => {
            lostOperator = seat;
          }}
        >
          {t("lostShare.open", { name: operatorName(seat) })}
        </Button>
      </div>
    {/each}
    <p>{t("oldShares.text")}</p>
    <ul class="stack">
      {#each generations as generation (generation.cluster)}
        {const left = $derived(leftToDestroy(generation))}
        <li>
          <p>
            {t("oldShares.replaced", { ago: ago(generation.replaced_ms, node.nowMs) })}
            <Tag tone={left === 0 ? "ok" : "warning"}>{left === 0 ? t("oldShares.dead") : t("oldShares.alive")}</Tag>
          </p>
          <p>
            {t("oldShares.count", { alive: generation.alive, needed: generation.needed })}
            {#if left > 0}{count("oldShares.left", left, { names: awaitedNames(generation) })}{/if}
          </p>
          {#if generation.own === "destroyed"}<p class="muted">{t("oldShares.yoursDestroyed")}</p>{/if}
        </li>
      {/each}
    </ul>
    {#if destroyable.length > 0}
      <div>
        <Button
          onclick={() => {
            showsDestroyDialog = true;
          }}
        >
          {t("oldShares.destroy")}
        </Button>
      </div>
    {/if}
    <p class="small muted">{t("oldShares.words")}</p>
  </div>
</Card>
{#if showsDestroyDialog}
  <DestroyOldShares
    generations={destroyable}
    cluster={cluster.id}
    {onchange}
    onclose={() => {
      showsDestroyDialog = false;
    }}
  />
{/if}
{#if lostOperator !== null}
  <LostKeyShare
    operator={lostOperator}
    cluster={cluster.id}
    {onchange}
    onclose={() => {
      lostOperator = null;
    }}
  />
{/if}

<style>
  p {
    max-width: 46rem;
  }
</style>
