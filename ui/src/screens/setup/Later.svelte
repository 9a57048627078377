<script lang="ts">
  import type { SetupStepKind } from "$api";

  import Button from "../../components/Button.svelte";
  import ErrorCard from "../../components/ErrorCard.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import { Query } from "../../model/query.svelte";
  import { setupOf } from "../../model/setup";
  import { screenAfter } from "./path";

  /** Skips a step. The node keeps it as a task. */
  let { step }: { step: SetupStepKind } = $props();
  const app = useApp();
  const skip = new Query(app.backend, "skip_step");

  async function later(): Promise<void> {
    const canSkip = setupOf(app.node.view)?.steps.find(({ kind }) => kind === step)?.can_skip ?? false;
    if (canSkip) await skip.ask({ step, skipped: true });
    if (skip.error === null) app.router.go(step === "backup" ? { name: "home" } : screenAfter(step, app));
  }
</script>

<Button kind="quiet" disabled={skip.busy} onclick={() => void later()}>{t("setup.later")}</Button>
<ErrorCard error={skip.error} />
