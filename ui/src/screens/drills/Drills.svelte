<script lang="ts">
  import type { ClusterView } from "$api";

  import Head from "../../components/Head.svelte";
  import { t } from "../../lib/messages";
  import { href } from "../../lib/router";
  import LiveDrills from "./live/LiveDrills.svelte";
  import WhatIf from "./WhatIf.svelte";

  /** Tests of failures, each with its time, its possible loss and the operators who must agree. */
  let { cluster }: { cluster: ClusterView } = $props();
</script>

<Head title={t("nav.drills")} sentence={t("drills.sentence")} />
<div class="stack gap-4">
  <WhatIf {cluster} />
  <LiveDrills {cluster} />
  <p>{t("drills.restoreText")} <a href={href({ name: "keys", cluster: cluster.id })}>{t("drills.restoreOpen")}</a></p>
</div>
