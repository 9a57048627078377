<script lang="ts">
  import Steps from "../../components/Steps.svelte";
  import { t } from "../../lib/messages";
  import { CLUSTER_STEPS, clusterStepWord, type ClusterStep } from "../../model/cluster-steps";

  /** Steps from the plan to the first duty in a row, with the current one. */
  let {
    current,
    links = {},
    upright = false,
    skipped,
    deposits = true,
  }: {
    current: ClusterStep;
    /** Pages of the steps. */
    links?: Partial<Record<ClusterStep, string>>;
    /** Whether they are below each other. */
    upright?: boolean;
    /** Earlier step that is not done. */
    skipped?: ClusterStep | undefined;
    /** Whether the validators need a deposit. */
    deposits?: boolean;
  } = $props();
  const all = $derived(CLUSTER_STEPS.filter((step) => deposits || step !== "deposit"));
  const steps = $derived(
    all.map((step) => ({ name: clusterStepWord(step), href: links[step], skipped: step === skipped })),
  );
</script>

<Steps label={t("steps.label")} {steps} at={all.indexOf(current)} {upright} />
