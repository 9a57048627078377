<script lang="ts">
  import Segmented from "../../components/Segmented.svelte";
  import { count, t } from "../../lib/messages";

  /** Time for which a payment covers the fees. */
  let { days = $bindable() }: { days: string } = $props();
  const DAYS = ["90", "180", "365"];
</script>

<div class="row">
  <strong>{t("ssv.days")}</strong>
  <Segmented
    legend={t("ssv.days")}
    options={DAYS.map((value) => ({ value, label: count("time.days", Number(value)) }))}
    value={days}
    onchange={(chosen) => (days = chosen)}
  />
</div>
