<script lang="ts">
  // The tabs above a screen, which link to the pages of the current sidebar entry.

  import Tabs from "../components/Tabs.svelte";
  import { t } from "../lib/messages";
  import { href } from "../lib/router";
  import { useApp } from "../model/app.svelte";
  import { isConnecting } from "../screens/setup/path";
  import { isAt } from "./places";
  import { tabsAt } from "./tabs";

  const app = useApp();
  const currentRoute = $derived(app.router.route);
  const pages = $derived(tabsAt(currentRoute, app.node));
</script>

{#if pages.length > 1 && !isConnecting(app)}
  <Tabs
    label={t("nav.pages")}
    tabs={pages.map((page) => ({ label: page.label, href: href(page.route), current: isAt(currentRoute, page) }))}
  />
{/if}
