<script lang="ts">
  import Button from "../../components/Button.svelte";
  import Card from "../../components/Card.svelte";
  import { t } from "../../lib/messages";
  import { useApp } from "../../model/app.svelte";

  /** Notice that another cluster is being formed. A node forms one at a time. */
  let { name, to = "forming" }: { name: string; to?: "forming" | "committee" } = $props();
  const app = useApp();
</script>

<Card>
  <div class="stack">
    <p>{name === "" ? t("plan.busyUnnamed") : t("plan.busy", { name })}</p>
    <div>
      <Button
        kind="first"
        onclick={() => {
          app.router.go({ name: to });
        }}
      >
        {t("forming.goThere")}
      </Button>
    </div>
  </div>
</Card>
