<script lang="ts">
  import Button from "../../components/Button.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";
  import type { Action } from "../../model/verdict";

  /** The buttons for a task in the status banner. If `leads` is set, the first one is the screen's primary button. */
  let { actions, leads }: { actions: readonly Action[]; leads: boolean } = $props();

  const app = useApp();

  /** Clears the reminder to consolidate an existing validator into the cluster. */
  async function cancelConsolidation(): Promise<void> {
    await app.backend.call("plan_consolidation", { validator: null }).catch(() => {
      app.toasts.show(t("verdict.notSaved"));
    });
  }

  function runAction(action: Action): void {
    if ("route" in action) app.router.go(action.route);
    else if ("copy" in action) void app.copy(action.copy, t("copy.note"));
    else if ("node" in action) void app.nodes.show(action.node);
    else if ("cancels" in action) void cancelConsolidation();
    else app.dialog = action.dialog;
  }
</script>

{#each actions as action, index (action.label)}
  <Button
    small={!leads}
    kind={leads && index === 0 ? "first" : "plain"}
    onclick={() => {
      runAction(action);
    }}
  >
    {action.label}
  </Button>
{/each}
