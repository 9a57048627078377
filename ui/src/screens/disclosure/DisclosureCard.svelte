<script lang="ts">
  import { untrack } from "svelte";

  import Card from "../../components/Card.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import Switch from "../../components/Switch.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { DisclosureModel, isCondition } from "../../model/disclosure.svelte";
  import FactLine from "./FactLine.svelte";

  /** Exact facts about this node that the other operators see, and agreements with them, each with its switch. */
  let {
    cluster,
    name,
  }: {
    cluster: string;
    /** Name of the cluster, if there are several. */
    name: string | null;
  } = $props();
  const app = useApp();
  const model = new DisclosureModel(
    app.backend,
    untrack(() => cluster),
  );
  $effect(() => {
    // The condition of the node changes by itself.
    void app.node.minuteMs;
    if (app.node.connected) void model.load();
  });
  const all = $derived(model.lines.length);
  const told = $derived(model.lines.filter((line) => line.told).length);
  const groups = $derived([
    { title: t("disclosure.about"), lines: model.lines.filter(({ fact }) => !isCondition(fact)) },
    { title: t("disclosure.condition"), lines: model.lines.filter(({ fact }) => isCondition(fact)) },
  ]);
</script>

<Card
  title={name === null ? t("disclosure.title") : t("disclosure.titleOf", { name })}
  value={all === 0 ? undefined : t("disclosure.told", { told, all })}
>
  <div class="stack gap-5">
    <p>{t("disclosure.text")}</p>
    {#each groups as { title, lines } (title)}
      {#if lines.length > 0}
        <div class="stack gap-4">
          <h3>{title}</h3>
          {#each lines as line (line.fact)}<FactLine {line} {model} />{/each}
        </div>
      {/if}
    {/each}
    {#if model.lines.length > 0}
      <div class="stack gap-4">
        <h3>{t("disclosure.agreements")}</h3>
        <Switch
          label={t("disclosure.absences")}
          on={!model.abstains}
          busy={model.busy}
          onchange={(on) => void model.takePart(on)}
        >
          <p>{model.abstains ? t("disclosure.absencesOff") : t("disclosure.absencesOn")}</p>
        </Switch>
      </div>
    {/if}
    <ErrorCard error={model.error} />
  </div>
</Card>

<style>
  p {
    max-width: 46rem;
  }
</style>
