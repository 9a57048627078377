<script lang="ts">
  import Disclosure from "../../components/Disclosure.svelte";
  import { t } from "../../lib/messages";

  /** Explains how to get the keystores of validators that run in a cluster. */
</script>

<Disclosure title={t("ssv.cluster.title")}>
  <p><strong>{t("ssv.cluster.whole")}</strong></p>
  <ol class="stack">
    <li>{t("ssv.cluster.stop")}</li>
    <li>{t("ssv.cluster.export")} <code class="box">hearth backup create FILE</code></li>
    <li>{t("ssv.cluster.combine")} <code class="box">hearth keys combine --backup FILES</code></li>
    <li>{t("ssv.cluster.history")}</li>
    <li>{t("ssv.cluster.move")}</li>
  </ol>
</Disclosure>

<style>
  ol {
    padding-left: var(--space-5);
    list-style: decimal;
  }
</style>
