<script lang="ts">
  import type { ClusterView } from "$api";

  import Head from "../../components/Head.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import LiveDrills from "./live/LiveDrills.svelte";
  import WhatIf from "./WhatIf.svelte";

  /**
   * The Drills page. A drill tests how the cluster would cope with a failure, either by replaying past duties
   * (`WhatIf`) or by causing the failure while the validators are running (`LiveDrills`).
   */
  let { cluster }: { cluster: ClusterView } = $props();

  /** While a live drill is proposed or running, it moves to the top of the page. */
  const hasLiveDrill = $derived(cluster.absences.drills.length > 0);
</script>

<Head title={t("nav.drills")} sentence={t("drills.sentence")} />
<div class="stack gap-4">
  {#if !hasLiveDrill}<WhatIf {cluster} quiet={false} />{/if}
  <LiveDrills {cluster} />
  {#if hasLiveDrill}<WhatIf {cluster} quiet />{/if}
  <p>{t("drills.restoreText")} <a href={href({ name: "keys", cluster: cluster.id })}>{t("drills.restoreOpen")}</a></p>
</div>
