<script lang="ts">
  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { SsvModel } from "../../model/ssv.svelte";
  import { knownParts, numbersIn, type OperatorChoice } from "./choice";

  /** Lets the node fill the free seats. Without a free seat, it replaces the operators of its last suggestion. */
  let { plan, model, leads = false }: { plan: OperatorChoice; model: SsvModel; leads?: boolean } = $props();
  const { node } = useApp();

  async function suggest(): Promise<void> {
    const seats = Number(plan.input.seats);
    const replaced = plan.chosen.length < seats ? [] : numbersIn(plan.input.suggested);
    const numbers = plan.chosen.filter((number) => !replaced.includes(number));
    const known = plan.entered ?? knownParts(node.view, numbers);
    await model.start(plan.network, { kind: "suggest", seats, numbers, known });
    if (model.error !== null) return;
    plan.input.operators = numbers.join(", ");
    plan.input.suggested = "awaited";
  }

  $effect(() => {
    if (plan.input.suggested !== "awaited" || model.reply === null || model.busy) return;
    const all = model.reply.operators?.requested ?? plan.chosen;
    plan.input.suggested = all.filter((number) => !plan.chosen.includes(number)).join();
    plan.input.operators = all.join(", ");
  });
</script>

<Button kind={leads ? "first" : "plain"} disabled={model.busy} onclick={() => void suggest()}>
  {t("ssv.suggest")}
</Button>
