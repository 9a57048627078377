<script lang="ts">
  import type { ClusterView } from "$api";
  import { onMount } from "svelte";

  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Facts from "../../components/Facts.svelte";
  import Skeleton from "../../components/Skeleton.svelte";
  import { bytes } from "../../lib/format";
  import { count, t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import type { Wizard } from "./wizard.svelte";
  import { lifetimeText } from "./words";

  /** The owner's first step: the disk space and upload for all validators, and the choice of the keystores. */
  let { cluster, wizard }: { cluster: ClusterView; wizard: Wizard } = $props();
  const { backend } = useApp();
  const planQuery = new Query(backend, "plan_splits");
  const plan = $derived(planQuery.latest);

  let leftOut = $state<Record<string, boolean>>({});
  const chosen = $derived((plan?.splits ?? []).filter(({ summary }) => leftOut[summary.validator] !== true));

  function load(): void {
    const lifetime = { first_epoch: null, epochs: null, period: null };
    void planQuery.ask({ cluster: cluster.id, validators: [], lifetime, confirmed_keys: null });
  }
  onMount(load);

  function choose(): void {
    wizard.validators = chosen.length === plan?.splits.length ? [] : chosen.map(({ summary }) => summary.validator);
    void wizard.choose();
  }
</script>

<ErrorCard error={planQuery.error} onretry={load} />
{#if plan === null}
  {#if planQuery.error === null}<Skeleton rows={3} />{/if}
{:else}
  {#if plan.splits.length > 0}
    <Facts
      facts={[
        {
          term: t("splitKey.cost.disk"),
          value: bytes(plan.disk_bytes),
          ...(plan.free_bytes !== null && { note: t("splitKey.cost.free", { size: bytes(plan.free_bytes) }) }),
        },
        { term: t("splitKey.cost.upload"), value: bytes(plan.upload_bytes), note: t("splitKey.cost.uploadNote") },
      ]}
    />
    <p>{t(backend.app === null ? "splitKey.needsApp" : "splitKey.cost.text")}</p>
    <div>
      <Button
        kind="first"
        disabled={wizard.running !== null || chosen.length === 0 || backend.app === null}
        onclick={choose}
      >
        {t("splitKey.choose")}
      </Button>
    </div>
    <ErrorCard error={wizard.error} />
    <ul class="small">
      {#each plan.splits as { summary } (summary.validator)}
        <li>
          <label>
            <input
              type="checkbox"
              bind:checked={
                () => leftOut[summary.validator] !== true, (checked) => (leftOut[summary.validator] = !checked)
              }
            />
            {t("splitKey.cost.validator", {
              index: summary.index,
              lifetime: lifetimeText(summary),
              size: bytes(summary.table_bytes),
            })}
          </label>
        </li>
      {/each}
    </ul>
  {/if}
  {#if plan.unregistered.length > 0}
    <p class="muted">
      {count("splitKey.unregistered", plan.unregistered.length)}
      <a href={href({ name: "ready" })}>{t("splitKey.toRegister")}</a>
    </p>
  {/if}
{/if}

<style>
  label {
    display: flex;
    align-items: center;
    gap: var(--space-2);
    min-height: 2rem;
  }
</style>
