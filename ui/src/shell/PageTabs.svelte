<script lang="ts">
  import Tabs from "../components/Tabs.svelte";
  import { t } from "../lib/messages";
  import { href } from "../lib/router";
  import { useApp } from "../model/app.svelte";
  import { hasPage } from "../model/features";
  import { clusterOf, isAt, needsCluster, sections } from "./places";

  /** Pages of the current entry of the menu. */
  const { node, router } = useApp();
  const here = $derived(router.route);
  const section = $derived(sections(clusterOf(here)).find(({ pages }) => pages.some((page) => isAt(here, page))));
  const cluster = $derived(node.chosen(clusterOf(here)));
  const pages = $derived(
    section?.pages.filter(({ route }) =>
      cluster === null ? node.hasClusters || !needsCluster(route) : hasPage(cluster, route.name),
    ) ?? [],
  );
</script>

{#if pages.length > 1}
  <Tabs
    label={t("nav.pages")}
    tabs={pages.map((page) => ({ label: page.label, href: href(page.route), current: isAt(here, page) }))}
  />
{/if}
