<script lang="ts">
  import type { ClusterView } from "$api";

  import Head from "../../components/Head.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import { absencesOf } from "../../model/absences";
  import LiveDrills from "./live/LiveDrills.svelte";
  import WhatIf from "./WhatIf.svelte";

  /** Tests of failures, each with its time, its possible loss and the operators who must agree. */
  let { cluster }: { cluster: ClusterView } = $props();
  /** A drill that is proposed or runs comes first. */
  const isLive = $derived(absencesOf(cluster).drills.length > 0);
</script>

<Head title={t("nav.drills")} sentence={t("drills.sentence")} />
<div class="stack gap-4">
  {#if !isLive}<WhatIf {cluster} quiet={false} />{/if}
  <LiveDrills {cluster} />
  {#if isLive}<WhatIf {cluster} quiet />{/if}
  <p>{t("drills.restoreText")} <a href={href({ name: "keys", cluster: cluster.id })}>{t("drills.restoreOpen")}</a></p>
</div>
